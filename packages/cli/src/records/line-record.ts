import { encodeUtf8 } from "@stratalog/base";
import { badLine } from "./bad-line.ts";
import { parseJsonLine } from "./json-line.ts";

/** How lines become records. At most one of `keyField` and `keySeparator` is set. */
export interface LineFormat {
  /**
   * Lines are JSON objects, and this field is the key. A dot selects a nested field: `customer.id`.
   */
  readonly keyField?: string | undefined;
  /** Lines are key, separator, value. */
  readonly keySeparator?: string | undefined;
  /** Text that stands for a null key or value. */
  readonly nullMarker?: string | undefined;
}

/** Key and value of one line. */
export interface LineRecord {
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers?: undefined;
  readonly timestamp?: undefined;
}

/**
 * Converts a line into a record; `number` counts from 1. Errors: INVALID_REQUEST with the line's
 * number. Called by `recordReader`.
 */
export function parseLineRecord(line: Uint8Array, number: number, format: LineFormat): LineRecord {
  const { keyField, keySeparator, nullMarker } = format;
  if (keyField !== undefined) return { key: keyOfJson(line, number, keyField), value: line };
  const nullIfMarker = (bytes: Uint8Array): Uint8Array | null =>
    nullMarker !== undefined && Buffer.from(nullMarker).equals(bytes) ? null : bytes;
  if (keySeparator === undefined) return { key: null, value: nullIfMarker(line) };
  const separator = Buffer.from(keySeparator);
  const split = Buffer.from(line.buffer, line.byteOffset, line.length).indexOf(separator);
  if (split === -1) throw badLine(number, `has no "${keySeparator}" between key and value`);
  const value = line.subarray(split + separator.length);
  return { key: nullIfMarker(line.subarray(0, split)), value: nullIfMarker(value) };
}

function keyOfJson(line: Uint8Array, number: number, field: string): Uint8Array {
  let value = parseJsonLine(line, number);
  for (const name of field.split(".")) {
    if (typeof value !== "object" || value === null || !Object.hasOwn(value, name)) {
      throw badLine(number, `has no field "${field}"`);
    }
    // Just checked: an object with this property.
    value = (value as Readonly<Record<string, unknown>>)[name];
  }
  if (typeof value === "string") return encodeUtf8(value);
  if (Number.isInteger(value) && !Number.isSafeInteger(value)) {
    // Two different numbers could be rounded to the same key.
    throw badLine(
      number,
      `has a "${field}" that would be rounded: write numbers beyond 2^53 as text`,
    );
  }
  if (typeof value === "number" || typeof value === "boolean") return encodeUtf8(String(value));
  throw badLine(number, `has a "${field}" that is neither text nor number`);
}
