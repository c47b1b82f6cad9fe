import { encodeUtf8 } from "@stratalog/base";
import {
  type ConsumedRecord,
  type DeadLetter,
  originalHeaders,
  type ProducerRecord,
} from "@stratalog/client";

/** Keeps the timestamp that `--new-timestamp` replaces, in milliseconds since 1970. */
const TIMESTAMP_HEADER = "redrive.original.timestamp";

/** The record that a redrive sends to the origin of a dead letter. */
export function redrivenCopy(
  record: ConsumedRecord,
  { topic, partition }: DeadLetter,
  hasNewTimestamp: boolean,
): ProducerRecord {
  const { keyBytes: key, valueBytes: value, timestamp } = record;
  const headers = originalHeaders(record.headers);
  const copy = { topic, partition, key, value, headers, keepIdHeader: true };
  if (!hasNewTimestamp) return { ...copy, timestamp };
  // A record that has failed again has the header already, with the time of its first write.
  if (headers.some((header) => header.key === TIMESTAMP_HEADER)) return copy;
  const original = { key: TIMESTAMP_HEADER, value: encodeUtf8(String(timestamp)) };
  return { ...copy, headers: [...headers, original] };
}
