import { crc32c } from "./crc32c.ts";
import {
  ATTRIBUTES_POSITION,
  attributesOf,
  baseTimestampOf,
  CRC_POSITION,
  isLogAppendTime,
  MAX_TIMESTAMP_POSITION,
  maxTimestampOf,
  recordCountOf,
  TIMESTAMP_TYPE_BIT,
} from "./header.ts";
import { writeInt16, writeInt32, writeInt64 } from "./integers.ts";

/**
 * Whether the header's largest timestamp is below its base timestamp, the time of the first record.
 * Then only the records tell their newest time. Kafka's brokers fill the field in, so some clients
 * leave it at −1: sarama did until 2025.
 */
export function lacksMaxTimestamp(batch: Uint8Array): boolean {
  return (
    maxTimestampOf(batch, 0) < baseTimestampOf(batch, 0) &&
    !isLogAppendTime(batch, 0) &&
    recordCountOf(batch, 0) > 0
  );
}

/** Sets the largest timestamp of a valid batch, and renews its checksum. */
export function patchMaxTimestamp(batch: Uint8Array, timestampMs: number): void {
  writeInt64(batch, MAX_TIMESTAMP_POSITION, timestampMs);
  writeInt32(batch, CRC_POSITION, crc32c(batch, ATTRIBUTES_POSITION, batch.length));
}

/** Gives all records of a valid batch one time, by the header alone, and renews its checksum. */
export function patchLogAppendTime(batch: Uint8Array, timestampMs: number): void {
  writeInt16(batch, ATTRIBUTES_POSITION, attributesOf(batch, 0) | TIMESTAMP_TYPE_BIT);
  patchMaxTimestamp(batch, timestampMs);
}

/** The time that a broker gave a batch's records; undefined when they have their producer's. */
export function logAppendTimeOf(batch: Uint8Array): number | undefined {
  // A batch that compaction has emptied keeps the flag, and has no time.
  const timestampMs = isLogAppendTime(batch, 0) ? maxTimestampOf(batch, 0) : -1;
  return timestampMs < 0 ? undefined : timestampMs;
}
