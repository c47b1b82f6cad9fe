import { type Refusal, refuse } from "@stratalog/base";
import type { Group } from "../group.ts";
import { toPartitionKey } from "../partition-key.ts";
import type { TopicsView } from "../topics-view.ts";

/** What a caller believes that a group has committed in a partition; −1 for nothing. */
export interface ExpectedOffset {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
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

function offsetText(offset: number): string {
  return offset < 0 ? "none" : `${offset}`;
}
