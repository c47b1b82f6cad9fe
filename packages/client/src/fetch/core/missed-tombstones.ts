import { CodedError } from "@stratalog/base";
import { partitionName, type TopicPartition } from "../../core/topic-partition.ts";

/** What a reader has yet to read of one partition. */
interface UnreadRange {
  readonly position: number;
  readonly end: number;
  /**
   * How far compaction had come when the reader began. The values that earlier tombstones delete
   * were gone by then, so the reader needs none of those. Undefined turns the check off.
   */
  readonly compactedTo?: number | undefined;
}

/** Whether compaction may have removed a tombstone that a reader needs before the reader got it. */
export function missesTombstones(
  { position, end, compactedTo = Infinity }: UnreadRange,
  removedBelow: number,
): boolean {
  return Math.min(removedBelow, end) > Math.max(position, compactedTo);
}

/** Says what has happened. Each kind of reader adds how to go on. */
export function missedTombstones(
  { topic, partition }: TopicPartition,
  offset: number,
  tombstonesRemovedBelow: number,
): CodedError {
  const message =
    `compaction has removed tombstones of ${partitionName({ topic, partition })} before they ` +
    "were read, so a copy of the topic would keep deleted keys";
  const details = { topic, partition, offset, tombstonesRemovedBelow };
  return new CodedError("OFFSET_OUT_OF_RANGE", message, { details });
}

export function isMissedTombstones(error: unknown): boolean {
  return CodedError.is(error) && error.details["tombstonesRemovedBelow"] !== undefined;
}

/** Adds to that error the reader's way to go on, and how to prevent the next one. */
export function withWayOn(
  missed: CodedError,
  wayOn: string,
  more: CodedError["details"] = {},
): CodedError {
  const message = `${missed.message}: ${wayOn}. A longer delete.retention.ms allows longer outages`;
  return new CodedError(missed.code, message, { details: { ...missed.details, ...more } });
}
