import type { TopicId } from "@stratalog/base";

/** The topics that a coordinator knows when it handles a command. An input, like the time. */
export interface TopicsView {
  /** Finds a topic that clients may read; undefined when there is none. */
  byName(name: string): TopicShape | undefined;
  /** Names of such topics with a prefix, sorted. An empty prefix matches all. */
  namesWithPrefix(prefix: string): readonly string[];
  /** Whether a whole name matches a member's regular expression. */
  matches(pattern: string, name: string): boolean;
  /** Whether a topic is deleted, and can still be restored. Absent: none is. */
  isRestorable?(topicId: TopicId): boolean;
}

/** The fields of a topic that a group needs. */
export interface TopicShape {
  readonly topicId: TopicId;
  readonly partitionCount: number;
  /** Until its restore has finished, the topic is assigned to no member. */
  readonly isRestoring?: boolean;
}
