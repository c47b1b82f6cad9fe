import { badLine } from "./bad-line.ts";
import type { InputRecord, WarnOnce } from "./input-record.ts";
import { keyOfJson } from "./json-key.ts";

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

/**
 * Converts a line into a record; `number` counts from 1. Errors: INVALID_REQUEST with the line's
 * number.
 */
export function parseLineRecord(
  line: Uint8Array,
  number: number,
  format: LineFormat,
  warn: WarnOnce,
): InputRecord {
  const { keyField, keySeparator, nullMarker } = format;
  if (keyField !== undefined) return { key: keyOfJson(line, number, keyField, warn), value: line };
  const nullIfMarker = (bytes: Uint8Array): Uint8Array | null =>
    nullMarker !== undefined && Buffer.from(nullMarker).equals(bytes) ? null : bytes;
  if (keySeparator === undefined) return { key: null, value: nullIfMarker(line) };
  const separator = Buffer.from(keySeparator);
  const split = Buffer.from(line.buffer, line.byteOffset, line.length).indexOf(separator);
  if (split === -1) throw badLine(number, `has no "${keySeparator}" between key and value`);
  const value = line.subarray(split + separator.length);
  return { key: nullIfMarker(line.subarray(0, split)), value: nullIfMarker(value) };
}
