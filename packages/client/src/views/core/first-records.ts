import { acceptedStartIn, CodedError } from "@stratalog/base";
import type { ReplayPartition } from "../../replay/core/replay-plan.ts";

/** A setting in a topic's description. */
interface Setting {
  readonly name: string;
  readonly value: string;
  readonly source: "topic" | "default";
}

/**
 * Whether a fold from a partition's start would lack records. The records of a compacted topic do
 * not depend on earlier ones.
 */
export function lacksFirstRecords({ earliest, isCompacted }: ReplayPartition): boolean {
  return earliest > 0 && isCompacted !== true;
}

/**
 * Whether a topic's own settings ask to delete old records. The brokers' default retention does not
 * count, because that loss was not chosen for this topic.
 */
function hasOwnRetention(config: readonly Setting[]): boolean {
  return config.some(({ name, value, source }) => source === "topic" && deletes(name, value));
}

/**
 * Whether a partition's first records are gone by choice. When a topic's own retention ends, the
 * brokers store what it has deleted as an accepted loss.
 */
export function isLossChosen(
  config: readonly Setting[],
  { partition, earliest }: Pick<ReplayPartition, "partition" | "earliest">,
): boolean {
  const accepted = config.find(({ name }) => name === "accepted.start.offsets")?.value ?? "";
  return hasOwnRetention(config) || earliest <= acceptedStartIn(accepted, partition);
}

function deletes(setting: string, value: string): boolean {
  if (setting === "remove.done") return value.trim().toLowerCase() === "true";
  if (setting !== "retention.ms" && setting !== "retention.bytes") return false;
  // Kafka's tools write the largest number for "no limit".
  return Number(value) >= 0 && Number(value) < Number.MAX_SAFE_INTEGER;
}

/** The error for a view that would lack the first records of a partition. */
export function firstRecordsError({ topic, partition, earliest }: ReplayPartition): CodedError {
  return new CodedError(
    "OFFSET_OUT_OF_RANGE",
    `offsets 0 to ${earliest - 1} of ${topic}/${partition} were deleted, so the view's states ` +
      'would lack them: to fold only the remaining records, pass from: "earliest", or give the ' +
      "topic a retention of its own",
    { details: { topic, partition, offset: 0, logStartOffset: earliest } },
  );
}
