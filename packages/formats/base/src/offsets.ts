import { assert } from "./assert.ts";
import type { Brand } from "./brand.ts";

/**
 * Position of a record in its partition, from 0, without gaps. A safe integer internally, a
 * `bigint` at public boundaries. An end offset is exclusive: the offset of the next record.
 */
export type Offset = Brand<number, "Offset">;

/** Validates and brands an offset. */
export function offset(value: number): Offset {
  assert(Number.isSafeInteger(value) && value >= 0, () => `offset ${value}`);
  return value as Offset;
}
