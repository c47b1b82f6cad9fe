import { type GroupId, type MemberId, PersistentMap, type TopicId } from "@stratalog/base";
import type { ClassicGeneration } from "./classic/classic-generation.ts";
import { type PartitionKey, toPartitionKey } from "./partition-key.ts";
import type { TopicsView } from "./topics-view.ts";

/** The algorithm that distributes partitions. */
export type AssignorName = "uniform" | "range";

/**
 * How far a member is from its target, the partitions that it should own after the rebalance.
 * - stable: it owns its whole target.
 * - revoking: it must first give up partitions, and keeps its old epoch until it reports that.
 * - waiting: it has the new epoch, but other members still own part of its target.
 */
export type MemberState = "stable" | "revoking" | "waiting";

/**
 * Partitions that a member owns, each with the epoch since which it has owned it without
 * interruption.
 */
export type OwnedPartitions = ReadonlyMap<PartitionKey, number>;

/** The fields of a member's request to join. */
export interface Subscription {
  readonly memberId: MemberId;
  /** A name that survives restarts. The next member that joins with it replaces this one. */
  readonly instanceId?: string;
  readonly clientId: string;
  readonly rack?: string;
  /** Names of topics, sorted. They need not exist. */
  readonly topics: readonly string[];
  /**
   * Also subscribes to every topic whose name begins with one of these, as soon as it exists.
   * Sorted.
   */
  readonly prefixes?: readonly string[];
  /** Also subscribes to every topic whose whole name matches this regular expression. */
  readonly pattern?: string;
  /** The assignor that the member asks for. Older stored members have none. */
  readonly preference?: AssignorName | "any";
  readonly sessionTimeoutMs: number;
  readonly rebalanceTimeoutMs: number;
}

/**
 * One member whose partitions the coordinator assigns.
 *
 * Invariants: memberEpoch ≤ the group's assignmentEpoch. `assigned` and `revoking` are disjoint,
 * and every epoch in them is ≤ memberEpoch. `revoking` is empty unless the state is "revoking".
 */
export interface Member extends Subscription {
  /** The version of the group (its epoch) that the member has caught up with. */
  readonly memberEpoch: number;
  /** Grows with every change that the coordinator sends to the member. */
  readonly revision: number;
  readonly state: MemberState;
  /** Partitions that the member may read. */
  readonly assigned: OwnedPartitions;
  /** Partitions that the member must give up and may still be reading. */
  readonly revoking: OwnedPartitions;
}

/** An existing topic with at least one subscriber. */
export interface SubscribedTopic {
  readonly topicId: TopicId;
  readonly name: string;
  readonly partitionCount: number;
}

/**
 * A committed offset: that of the next record to read. Kafka's clients may also store a negative
 * number, which is no place in the partition.
 */
export interface StoredOffset {
  readonly topic: string;
  readonly offset: number;
  readonly leaderEpoch?: number;
  /** How far compaction had come when the group began to read the partition. */
  readonly compactedTo?: number;
  readonly metadata: string;
  readonly committedMs: number;
}

/** The instance of a transactional producer that has sent offsets. */
export interface OffsetsWriter {
  readonly producerId: number;
  readonly epoch: number;
  /** Which of its transactions. Older stored offsets have no number. */
  readonly number?: number | undefined;
}

/** Offsets that count only if their writer's transaction commits. Never empty. */
export interface PendingOffsets extends OffsetsWriter {
  readonly offsets: ReadonlyMap<PartitionKey, StoredOffset>;
}

/**
 * One consumer group. Either the coordinator assigns the partitions to its `members`, or its
 * `classic` members assign them among themselves. An empty group accepts either type.
 *
 * Invariants: no partition is in `assigned` or `revoking` of two members. assignmentEpoch ≤
 * groupEpoch. `targets` has exactly one entry per member. `members` or `classic.members` is empty.
 */
export interface Group {
  readonly groupId: GroupId;
  readonly assignor: AssignorName;
  /** Grows with every change of members, subscriptions or partition counts. */
  readonly groupEpoch: number;
  /** The group epoch that the targets were computed for. */
  readonly assignmentEpoch: number;
  readonly topics: ReadonlyMap<TopicId, SubscribedTopic>;
  /**
   * Topics that the group has begun to read, with their number of partitions at that time.
   * Partitions from that number on are read from their first record if they have no offset, so 0
   * covers the whole topic. Stays when the members leave; removed with the topic or its offsets.
   */
  readonly begun: ReadonlyMap<TopicId, number>;
  /** A map that is cheap to copy, because one rebalance changes many members with a record each. */
  readonly members: PersistentMap<MemberId, Member>;
  /** Each member's target: the partitions that it should own once the rebalance is complete. */
  readonly targets: ReadonlyMap<MemberId, ReadonlySet<PartitionKey>>;
  readonly offsets: PersistentMap<PartitionKey, StoredOffset>;
  /**
   * Oldest first, and all newer than the committed offset of their partition. A producer has at
   * most one for each partition.
   */
  readonly pending: readonly PendingOffsets[];
  /** Present when the last members were classic ones. */
  readonly classic?: ClassicGeneration | undefined;
  /** When the last member left or the group was created; undefined while it has members. */
  readonly emptySinceMs: number | undefined;
}

/** All groups of one coordinator. */
export interface GroupsState {
  readonly groups: PersistentMap<GroupId, Group>;
  /** The groups in which each producer has pending offsets. Follows from `groups`. */
  readonly pendingWriters: PersistentMap<number, readonly GroupId[]>;
}

/** Whether a member subscribes to a topic. */
export function wantsTopic(
  member: Subscription,
  name: string,
  view: Pick<TopicsView, "matches">,
): boolean {
  if (member.topics.includes(name)) return true;
  if (member.pattern !== undefined && view.matches(member.pattern, name)) return true;
  return member.prefixes?.some((prefix) => name.startsWith(prefix)) === true;
}

/**
 * Whether a partition was added after the group began to read its topic. Then it is read from its
 * first record, whatever the group's start position is.
 */
export function isLaterPartition(group: Group, topicId: TopicId, partition: number): boolean {
  const countAtFirst = group.begun.get(topicId);
  return countAtFirst !== undefined && partition >= countAtFirst;
}

/** The offset that Kafka's clients commit to reset a group to the first record. */
const EARLIEST_MARK = -2;

/** Whether a partition has no offset, and is read from its first record by any member. */
export function isReadFromFirst(group: Group, topicId: TopicId, partition: number): boolean {
  const offset = group.offsets.get(toPartitionKey(topicId, partition))?.offset ?? -1;
  return offset === EARLIEST_MARK || (offset < 0 && isLaterPartition(group, topicId, partition));
}

/** Members of both types. */
export function memberCount(group: Group): number {
  return group.members.size + (group.classic?.members.size ?? 0);
}

export function emptyGroups(): GroupsState {
  return { groups: PersistentMap.empty(), pendingWriters: PersistentMap.empty() };
}

/** All groups, sorted by name. */
export function groupsByName(state: GroupsState): readonly Group[] {
  return [...state.groups.values()].toSorted((a, b) => (a.groupId < b.groupId ? -1 : 1));
}

/** Members, sorted by id. All decisions about members use this order. */
export function membersById(group: Group): readonly Member[] {
  return [...group.members.values()].toSorted((a, b) => (a.memberId < b.memberId ? -1 : 1));
}
