import { type CodedError, formatBytes } from "@stratalog/base";
import type { TopicSize, TopicSizes } from "@stratalog/client";
import { NAMES_MAX } from "./findings.ts";

/** The outcome of `describeTopicSizes`. */
export interface SizesAnswer {
  readonly value?: TopicSizes;
  readonly error?: CodedError;
}

/** One of a topic's sizes, marked as a lower bound if a replica was not measured. */
export function sizeText(sizeBytes: number, { isComplete }: Pick<TopicSize, "isComplete">): string {
  return `${isComplete ? "" : "at least "}${formatBytes(sizeBytes)}`;
}

/** A topic's sizes for the output as JSON. */
export function sizeFields(size: TopicSize | undefined): object {
  if (size === undefined) return { isSizeComplete: false };
  const { sizeBytes, replicatedSizeBytes, storedBytes, compressionBacklogBytes } = size;
  const sizes = { sizeBytes, replicatedSizeBytes, storedBytes, compressionBacklogBytes };
  return { ...sizes, isSizeComplete: size.isComplete };
}

/** Explains why some sizes are incomplete or unknown, with a line for each reason. */
export function sizeNotes({ value, error }: SizesAnswer): readonly string[] {
  if (value === undefined) return [`the sizes are unknown: ${error?.message}`];
  if (value.silentBrokers.length === 0)
    return ["some replicas are not open, so the sizes leave them out: see `strata cluster health`"];
  return value.silentBrokers.map(
    ({ brokerId, reason }) => `the sizes leave out broker ${brokerId}: ${reason}`,
  );
}

/** Names the topics that take the most space on one broker, or says why they are unknown. */
export function largestTopicsText(brokerId: number, { value, error }: SizesAnswer): string {
  const subject = `the largest topics on the disk of broker ${brokerId}`;
  const silence = value?.silentBrokers.find((broker) => broker.brokerId === brokerId);
  if (value === undefined || silence !== undefined)
    return `${subject} are unknown: ${silence?.reason ?? error?.message}`;
  const largest = value.topics
    .flatMap((topic) => {
      const share = topic.brokers.find((broker) => broker.brokerId === brokerId);
      return share === undefined ? [] : { topic, storedBytes: share.storedBytes };
    })
    .toSorted((a, b) => b.storedBytes - a.storedBytes)
    .slice(0, NAMES_MAX)
    .map(({ topic, storedBytes }) => `${topic.name} (${sizeText(storedBytes, topic)})`);
  const scope = value.hasHiddenTopics ? ", of those that this user has permission to describe" : "";
  return `${subject}${scope}: ${largest.join(", ") || "none"}`;
}

/** Says how much of a broker's disk only waits for compression; undefined if nothing does. */
export function compressionBacklogText(
  brokerId: number,
  { value }: SizesAnswer,
): string | undefined {
  const shares = (value?.topics ?? []).flatMap(({ brokers }) =>
    brokers.filter((each) => each.brokerId === brokerId),
  );
  const sizeOf = (field: "storedBytes" | "compressionBacklogBytes"): string =>
    formatBytes(shares.reduce((sum, share) => sum + share[field], 0));
  const waiting = shares.filter((share) => share.compressionBacklogBytes > 0);
  if (waiting.length === 0) return undefined;
  const part = `${sizeOf("compressionBacklogBytes")} of the ${sizeOf("storedBytes")}`;
  const subject = `on the disk of broker ${brokerId}, ${part} in topics wait for compression`;
  if (!waiting.every((share) => share.isCompressionPaused)) return subject;
  const reasons = new Set(waiting.flatMap((share) => share.compressionPauseReason ?? []));
  return [`${subject}, which has paused`, ...reasons].join("; ");
}
