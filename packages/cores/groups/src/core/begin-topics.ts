import { groupPlaceOf, type TopicId } from "@stratalog/base";
import type { Draft } from "./draft.ts";
import { type Group, type SubscribedTopic, type Subscription, wantsTopic } from "./group.ts";
import { parsePartitionKey } from "./partition-key.ts";
import type { TopicsView } from "./topics-view.ts";

/** What decides where a group begins in the topics that it gains. */
export interface BeginningCause {
  readonly topics: TopicsView;
  /** After a change of members: the group before it, or an explicit undefined if it is new. */
  readonly before?: Group | undefined;
  /** The joining members that read the group's new topics from their first record. */
  readonly fromFirst?: readonly Subscription[];
}

/**
 * Records how many partitions each topic has when the group begins to read it. Partitions added
 * later are read from their first record. A topic is recorded with 0, so that this holds for all of
 * its partitions, if members subscribed to it before it existed, or if a joining member asks.
 *
 * A member cannot store that itself: it may crash first, or another one may get the partitions. The
 * next owner could then not tell the topic from one whose records the group has skipped on purpose.
 */
export function beginTopics(
  draft: Draft,
  group: Group,
  topics: readonly SubscribedTopic[],
  cause: BeginningCause,
): void {
  const gained = topics.filter(({ topicId }) => !group.begun.has(topicId));
  if (gained.length === 0) return;
  const before = "before" in cause ? cause.before : group;
  // Only earlier subscriptions can have waited for a topic, not the one that is joining now.
  const waiting = [...(before?.members.values() ?? [])];
  const { fromFirst = [] } = cause;
  const isUnread = unreadTopicMatcher(fromFirst.length > 0 ? before : undefined);
  const begun = gained.map(({ topicId, name, partitionCount }) => {
    const wants = (member: Subscription): boolean => wantsTopic(member, name, cause.topics);
    const isFromFirst = waiting.some(wants) || (fromFirst.some(wants) && isUnread(topicId));
    return { topicId, partitionCount: isFromFirst ? 0 : partitionCount };
  });
  draft.add({ type: "topics-begun", groupId: group.groupId, topics: begun });
}

/**
 * Tells whether a group can have skipped no record of a topic that `begun` lacks. Classic members
 * and commits from outside leave no trace in `begun`, and may have started any topic at its end.
 */
function unreadTopicMatcher(group: Group | undefined): (topicId: TopicId) => boolean {
  const read = new Set<TopicId>();
  group?.offsets.forEach((stored, key) => {
    if (groupPlaceOf(stored) !== "first") read.add(parsePartitionKey(key).topicId);
  });
  const isTraced = group?.classic === undefined && (read.size === 0 || group?.begun.size !== 0);
  return (topicId) => isTraced && !read.has(topicId);
}
