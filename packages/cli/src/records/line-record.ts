import { badLine } from "./bad-line.ts";
import type { InputRecord, WarnOnce } from "./input-record.ts";
import { fieldIn, keyFieldOf, keyOfJson, parseKeyedLine } from "./json-key.ts";
import { idInField } from "./record-id.ts";
import { timeInField } from "./record-time.ts";

/** How lines become records. At most one of `keyField` and `keySeparator` is set. */
export interface LineFormat {
  /**
   * Lines are JSON objects, and this field is the key. A dot selects a nested field: `customer.id`.
   */
  readonly keyField?: string | undefined;
  /** Lines are JSON objects, and this field is the message id. */
  readonly idField?: string | undefined;
  /** Lines are JSON objects, and this field is the timestamp. */
  readonly timestampField?: string | undefined;
  /** Lines are key, separator, value. */
  readonly keySeparator?: string | undefined;
  /** Text that stands for a null key or value. */
  readonly nullMarker?: string | undefined;
}

/** Whether a format takes anything from the fields of JSON lines. */
export function readsFields({ keyField, idField, timestampField }: LineFormat): boolean {
  return (keyField ?? idField ?? timestampField) !== undefined;
}

/**
 * Returns a function that converts a line, counted from 1, into a record. Its errors:
 * INVALID_REQUEST with the line's number.
 */
export function lineRecordParser(
  format: LineFormat,
  warn: WarnOnce,
): (line: Uint8Array, number: number) => InputRecord {
  const { keyField, idField, timestampField, keySeparator, nullMarker } = format;
  if (readsFields(format)) {
    const ofKey = keyField === undefined ? undefined : keyFieldOf(keyField, "key");
    const ofId = idField === undefined ? undefined : keyFieldOf(idField, "id");
    const ofTime = timestampField === undefined ? undefined : keyFieldOf(timestampField, "time");
    return (line, number) => {
      const json = parseKeyedLine(line, number);
      const key = ofKey === undefined ? null : Buffer.from(keyOfJson(json, ofKey, warn));
      const timestamp = ofTime && timeInField(fieldIn(json, ofTime), ofTime.field, number);
      if (ofId === undefined) return { key, value: line, timestamp };
      // Lone surrogates become U+FFFD, as they do in a key.
      const id = Buffer.from(keyOfJson(json, ofId, warn)).toString();
      return { key, value: line, timestamp, id: idInField(id, ofId.field, number) };
    };
  }
  const marker = nullMarker === undefined ? undefined : Buffer.from(nullMarker);
  const nullIfMarker = (bytes: Uint8Array): Uint8Array | null =>
    marker?.equals(bytes) === true ? null : bytes;
  if (keySeparator === undefined) return (line) => ({ key: null, value: nullIfMarker(line) });
  const separator = Buffer.from(keySeparator);
  return (line, number) => {
    const split = Buffer.from(line.buffer, line.byteOffset, line.length).indexOf(separator);
    if (split === -1) throw badLine(number, `has no "${keySeparator}" between key and value`);
    const value = line.subarray(split + separator.length);
    return { key: nullIfMarker(line.subarray(0, split)), value: nullIfMarker(value) };
  };
}
