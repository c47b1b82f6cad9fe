import type { TopicDescription, TopicSize } from "@stratalog/client";
import { type SizesAnswer, sizeNotes, sizeText } from "../shared/size-text.ts";

/** The sizes of one topic; undefined if no broker has measured a replica of it. */
export function sizeOf(
  { topicId }: TopicDescription,
  { value }: SizesAnswer,
): TopicSize | undefined {
  return value?.topics.find((each) => each.topicId === topicId && each.brokers.length > 0);
}

/** Says how much space a topic takes, and how far it is compressed or why it is not. */
export function storageLines(topic: TopicDescription, answer: SizesAnswer): readonly string[] {
  const { uncompressedReason } = topic;
  const off = uncompressedReason && `compression: off, because ${uncompressedReason}`;
  const size = sizeOf(topic, answer);
  if (size === undefined) return [...sizeNotes(answer), ...(off ? [off] : [])];
  return [
    `size: ${sizeText(size.sizeBytes, size)} in one copy, ` +
      `${sizeText(size.replicatedSizeBytes, size)} in all replicas, ` +
      `${sizeText(size.storedBytes, size)} on all disks`,
    ...(size.isComplete ? [] : sizeNotes(answer)),
    off || `compression: ${progressText(size)}`,
  ];
}

function progressText(size: TopicSize): string {
  const { compressionBacklogBytes, storedBytes, replicatedSizeBytes, isComplete } = size;
  if (compressionBacklogBytes > 0) {
    const backlog = `with ${sizeText(compressionBacklogBytes, size)} still to compress`;
    const paused = size.brokers.filter((each) => each.isCompressionPaused);
    if (paused.length === 0) return `on, ${backlog}`;
    const ids = paused.map(({ brokerId }) => brokerId).join(", ");
    const reasons = paused.flatMap(({ brokerId, compressionPauseReason: reason }) =>
      reason === undefined ? [] : `on broker ${brokerId}, ${reason}`,
    );
    const where = `${paused.length === 1 ? "broker" : "brokers"} ${ids}`;
    return [`paused on ${where}, ${backlog}`, ...reasons].join("; ");
  }
  if (!isComplete) return "nothing waits in the replicas that were measured";
  return storedBytes < replicatedSizeBytes
    ? "on, and nothing waits"
    : "on, but no segment has closed yet that would shrink by a third";
}
