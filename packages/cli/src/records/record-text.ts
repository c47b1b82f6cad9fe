import { decodeUtf8Strict } from "@stratalog/base";

const NO_BYTES = new Uint8Array();

/** A record as consume and replay print it. */
export interface PrintedRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: bigint;
  readonly timestampMs: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[];
}

/** Bytes as JSON: a string when they are UTF-8, else base64 in an object. */
function jsonOf(bytes: Uint8Array | null): unknown {
  if (bytes === null) return null;
  return decodeUtf8Strict(bytes) ?? { base64: Buffer.from(bytes).toString("base64") };
}

/**
 * The record as one line of JSON. The offset is a string, since it may exceed the exact integers of
 * a JSON parser.
 */
export function recordAsJson(record: PrintedRecord): string {
  const { topic, partition, offset, timestampMs, key, value, headers } = record;
  return JSON.stringify({
    topic,
    partition,
    offset: offset.toString(),
    timestamp: timestampMs,
    key: jsonOf(key),
    value: jsonOf(value),
    headers: headers.map((header) => ({ key: header.key, value: jsonOf(header.value) })),
  });
}

/** The fields of a record's plain line: key and value, or the value alone without a key. */
export function recordAsFields({
  key,
  value,
}: Pick<PrintedRecord, "key" | "value">): readonly Uint8Array[] {
  return key === null ? [value ?? NO_BYTES] : [key, value ?? NO_BYTES];
}
