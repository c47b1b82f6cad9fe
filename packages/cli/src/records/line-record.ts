import { decodeUtf8 } from "@stratalog/base";
import { badLine } from "./bad-line.ts";
import type { InputRecord, WarnOnce } from "./input-record.ts";
import { keyOfJson } from "./json-key.ts";
import { idInField } from "./record-id.ts";

/** How lines become records. At most one of `keyField` and `keySeparator` is set. */
export interface LineFormat {
  /**
   * Lines are JSON objects, and this field is the key. A dot selects a nested field: `customer.id`.
   */
  readonly keyField?: string | undefined;
  /** Lines are JSON objects, and this field is the message id. */
  readonly idField?: string | undefined;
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
  const { keyField, idField, keySeparator, nullMarker } = format;
  if (keyField !== undefined || idField !== undefined) {
    const key =
      keyField === undefined
        ? null
        : keyOfJson(line, number, { field: keyField, role: "key" }, warn);
    if (idField === undefined) return { key, value: line };
    const id = decodeUtf8(keyOfJson(line, number, { field: idField, role: "id" }, warn));
    return { key, value: line, id: idInField(id, idField, number) };
  }
  const nullIfMarker = (bytes: Uint8Array): Uint8Array | null =>
    nullMarker !== undefined && Buffer.from(nullMarker).equals(bytes) ? null : bytes;
  if (keySeparator === undefined) return { key: null, value: nullIfMarker(line) };
  const separator = Buffer.from(keySeparator);
  const split = Buffer.from(line.buffer, line.byteOffset, line.length).indexOf(separator);
  if (split === -1) throw badLine(number, `has no "${keySeparator}" between key and value`);
  const value = line.subarray(split + separator.length);
  return { key: nullIfMarker(line.subarray(0, split)), value: nullIfMarker(value) };
}
