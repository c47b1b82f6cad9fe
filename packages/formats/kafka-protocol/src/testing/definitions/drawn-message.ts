import { isDeepStrictEqual } from "node:util";
import * as fc from "fast-check";
import type { Struct } from "./defined-encoder.ts";
import { type DefinedField, isWithin, type VersionRange } from "./message-definition.ts";

const LONG_TEXT = "\u{1f4e6} über 127 bytes ".repeat(8);
const LARGE_BYTES = Buffer.alloc(5_000, 0xa5);

/** Messages of one version: any values, often empty ones, null and defaults. */
export function drawnMessage(
  fields: readonly DefinedField[],
  version: number,
): fc.Arbitrary<Struct> {
  const present = fields.filter(({ versions }) => isWithin(versions, version));
  const values = present.map((field) => [field.name, drawnField(field, version)] as const);
  return fc
    .record(Object.fromEntries(values))
    .map((message) =>
      Object.fromEntries(Object.entries(message).filter(([, value]) => value !== undefined)),
    );
}

function drawnField(field: DefinedField, version: number): fc.Arbitrary<unknown> {
  const { isArray, fallback } = field;
  const isNullable = isWithin(field.nullable, version);
  const single = drawnSingle(field, version);
  const whole = isArray ? fc.array(single, { maxLength: 4 }) : single;
  const drawn = isNullable ? fc.option(whole, { nil: null }) : whole;
  if (!isWithin(field.tagged, version)) return drawn;
  // A tagged field at its default is left out.
  const absent = completed(field, { version, served: { first: version, last: version } });
  return drawn.map((value) =>
    isDeepStrictEqual(value, absent) || isDeepStrictEqual(value, fallback) ? undefined : value,
  );
}

function drawnSingle({ fields, type }: DefinedField, version: number): fc.Arbitrary<unknown> {
  if (fields !== undefined) return drawnMessage(fields, version);
  if (type === "string") {
    return fc.oneof(fc.string(), fc.constantFrom("", LONG_TEXT));
  }
  if (type === "bytes" || type === "records") {
    const short = fc.uint8Array({ maxLength: 20 }).map((bytes) => Buffer.from(bytes));
    return fc.oneof({ weight: 9, arbitrary: short }, fc.constant(LARGE_BYTES));
  }
  if (type === "uuid") return fc.uuid();
  if (type === "bool") return fc.boolean();
  if (type === "int64") return fc.maxSafeInteger();
  if (type === "float64") return fc.double({ noNaN: true });
  const half = 2 ** (Number(type.slice(3)) - 1);
  return fc.integer({ min: -half, max: half - 1 });
}

/** In which version a message is, and which the table has fields for. */
export interface ReadingContext {
  readonly version: number;
  readonly served: VersionRange;
}

/** What a reader makes of a message: every field that a served version has, absent ones at their defaults. */
export function completedMessage(
  fields: readonly DefinedField[],
  context: ReadingContext,
  message: Struct,
): Struct {
  const { served } = context;
  const known = fields.filter(
    ({ versions }) => versions.first <= served.last && versions.last >= served.first,
  );
  return Object.fromEntries(
    known.map((field) => [field.name, completed(field, context, message[field.name])]),
  );
}

function completed(
  { fallback, fields, versions, isArray }: DefinedField,
  context: ReadingContext,
  value: unknown = fallback,
): unknown {
  if (fields === undefined || value === null) return value;
  const served = {
    first: Math.max(versions.first, context.served.first),
    last: Math.min(versions.last, context.served.last),
  };
  const one = (struct: unknown): Struct =>
    completedMessage(fields, { ...context, served }, struct as Struct);
  return isArray ? (value as readonly unknown[]).map(one) : one(value);
}
