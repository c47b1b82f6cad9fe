import { encodeUtf8 } from "@stratalog/base";
import type { RecordCursor } from "./core/record-cursor.ts";

/** The header that makes a tombstone an erasure mark. Its value does not matter. */
export const ERASE_HEADER = "stratalog.erase";

const ERASE_NAME = encodeUtf8(ERASE_HEADER);

/** Whether the record at which a cursor stands asks to remove the earlier records of its key. */
export function isErasureMark(cursor: RecordCursor): boolean {
  return cursor.valueLength < 0 && cursor.keyLength >= 0 && cursor.header(ERASE_NAME) !== undefined;
}

/** The same for a decoded record. */
export function isErasureRecord(record: {
  readonly key?: unknown;
  readonly value: unknown;
  readonly headers: readonly { readonly key: string }[];
}): boolean {
  const { key = null, value, headers } = record;
  return value === null && key !== null && headers.some((header) => header.key === ERASE_HEADER);
}
