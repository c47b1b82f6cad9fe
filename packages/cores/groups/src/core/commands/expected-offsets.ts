import { type Refusal, refuse } from "@stratalog/base";
import type { Group } from "../group.ts";
import { toPartitionKey } from "../partition-key.ts";
import type { TopicsView } from "../topics-view.ts";

/** What a caller believes that a group has committed in a partition; −1 for nothing. */
export interface ExpectedOffset {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly metadata: string;
}

/** Refuses a change that was planned from other offsets than the group has now. */
export function refuseUnexpected(
  group: Group | undefined,
  expected: readonly ExpectedOffset[],
  topics: TopicsView,
): Refusal | undefined {
  for (const { topic, partition, offset } of expected) {
    const topicId = topics.byName(topic)?.topicId;
    const stored = topicId && group?.offsets.get(toPartitionKey(topicId, partition));
    // Kafka's clients can store any negative number, and each of them means "no offset".
    const committed = Math.max(stored?.offset ?? -1, -1);
    if (committed === offset) continue;
    const change = `from ${offsetText(offset)} to ${offsetText(committed)}`;
    const message =
      group === undefined
        ? "the group has been deleted in the meantime"
        : `the group's offset in ${topic}/${partition} has changed ${change} in the meantime`;
    return refuse("STATE_CHANGED", `${message}, so nothing was done`, { topic, partition });
  }
  return undefined;
}

/**
 * Refuses a transaction unless it alone can change the expected offsets and their metadata. Without
 * this, two transactions could both begin from the same offset, and both commit their records.
 */
export function refuseContested(
  group: Group | undefined,
  { expected, producerId }: { expected: readonly ExpectedOffset[]; producerId: number },
  topics: TopicsView,
): Refusal | undefined {
  for (const { topic, partition, metadata } of expected) {
    const topicId = topics.byName(topic)?.topicId;
    if (group === undefined || topicId === undefined) continue;
    const key = toPartitionKey(topicId, partition);
    const isHeld = group.pending.some(
      (one) => one.producerId !== producerId && one.offsets.has(key),
    );
    if (!isHeld && (group.offsets.get(key)?.metadata ?? "") === metadata) continue;
    const change = isHeld ? "is part of another open transaction" : "has other metadata by now";
    const message = `the group's offset in ${topic}/${partition} ${change}`;
    return refuse("STATE_CHANGED", message, { topic, partition });
  }
  return undefined;
}

function offsetText(offset: number): string {
  return offset < 0 ? "none" : `${offset}`;
}
