import {
  accept,
  basisAfterReset,
  type Done,
  encodeUtf8,
  type GroupId,
  type MemberId,
  type Refusal,
  refuse,
} from "@stratalog/base";
import {
  type Group,
  type GroupsState,
  type Member,
  memberCount,
  type OffsetsWriter,
} from "../group.ts";
import {
  COMMIT_METADATA_BYTES_MAX,
  GROUPS_MAX,
  OFFSET_METADATA_BYTES_MAX,
  OFFSETS_PER_COMMIT_MAX,
  PENDING_WRITERS_MAX,
} from "../limits.ts";
import {
  type PartitionKey,
  parsePartitionKey,
  partitionsByTopic,
  toPartitionKey,
} from "../partition-key.ts";
import { pendingKeys, writerFields } from "../pending-offsets.ts";
import { ownsTarget } from "../reconcile.ts";
import type { GroupRecord, OffsetFields } from "../records.ts";
import type { TopicShape } from "../topics-view.ts";
import type { GroupContext, GroupResult } from "./command-result.ts";
import { type ExpectedOffset, refuseContested, refuseUnexpected } from "./expected-offsets.ts";
import { findMember, refuseEpoch, refuseFenced, refuseGroupId } from "./find-member.ts";

/** An offset to commit: that of the next record to read; −1 forgets the committed one. */
export interface OffsetToCommit {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly leaderEpoch?: number;
  /** How far compaction had come when the group began to read the partition. */
  readonly compactedTo?: number;
  readonly metadata: string;
}

/** Commits all offsets or none. */
export interface CommitOffsets {
  readonly groupId: GroupId;
  /** Absent with `isClassic`, and for a commit from outside, which needs an empty group. */
  readonly member?: { readonly memberId: MemberId; readonly memberEpoch: number };
  /** The committer joined by Kafka's JoinGroup, and `ClassicGroup` has checked it already. */
  readonly isClassic?: boolean;
  /**
   * Kafka's rule: a member in its current epoch may also commit for partitions of others. In a
   * transaction that holds only for topics which the group does not assign.
   */
  readonly allowsUnowned?: boolean;
  /** Kafka's rule for a transaction that names no member: the group may have members. */
  readonly isAnonymous?: boolean;
  /** The offsets stay pending until this writer's transaction ends; negative ones are kept. */
  readonly transaction?: OffsetsWriter;
  /** Negative offsets are stored like any other. Without this, -1 forgets an offset. */
  readonly keepsNegative?: boolean;
  readonly offsets: readonly OffsetToCommit[];
  readonly expected?: readonly ExpectedOffset[];
}

/**
 * Resolves the topics' names to ids, checks who may commit, and records the offsets. Offsets of a
 * deleted topic are skipped while the member still has to give up its partitions: refusing them
 * would also refuse the offsets of all other topics. In a transaction they are refused, because its
 * results would be stored a second time once the topic is restored.
 *
 * A member may commit offsets of partitions that it has owned without interruption since the epoch
 * in the request. So a commit that is in flight during a rebalance is valid for partitions that the
 * member kept, and refused for those that another member owned in between.
 */
export function handleCommitOffsets(
  state: GroupsState,
  command: CommitOffsets,
  context: GroupContext,
): GroupResult<Done> {
  const { groupId, offsets, transaction, keepsNegative = false } = command;
  const wrong = refuseGroupId(groupId) ?? refuseOffsets(offsets, keepsNegative);
  if (wrong !== undefined) return wrong;
  const group = state.groups.get(groupId);
  const ownTopic = ownTopicFinder(group, command);
  let mayBeDeleted: ReturnType<typeof deletedPartitionMatcher> | undefined;
  const resolved: OffsetFields[] = [];
  for (const { partition, compactedTo, ...one } of offsets) {
    const named = context.topics.byName(one.topic);
    // A member means the topic that it was assigned, even when a newer topic has the same name.
    const isNamed = owns(group, command, named, partition);
    const topic = isNamed ? named : (ownTopic(one.topic) ?? named);
    const isOwned = isNamed || owns(group, command, topic, partition);
    if (!isOwned) {
      mayBeDeleted ??= deletedPartitionMatcher(group, command);
      if (mayBeDeleted(topic, partition)) {
        if (transaction === undefined) continue;
        const message = `topic ${one.topic} was deleted, so this member has lost its partitions`;
        return refuse("FENCED_MEMBER_EPOCH", message);
      }
    }
    if (topic === undefined || partition >= topic.partitionCount) {
      const message = `there is no partition ${partition} of topic ${one.topic}`;
      const place = { topic: one.topic, partition };
      return refuse("UNKNOWN_TOPIC_OR_PARTITION", message, place);
    }
    const { topicId } = topic;
    const metadata =
      one.metadata || keptMetadata(group, command, toPartitionKey(topicId, partition));
    const fields = { topicId, partition, ...one, metadata, committedMs: context.nowMs };
    const isStored = compactedTo !== undefined && context.storesCompactedTo?.() === true;
    resolved.push(isStored ? { ...fields, compactedTo } : fields);
  }
  const refusal =
    refuseCommitter(state, command, resolved, context) ??
    refuseWriter(state, transaction) ??
    refuseOutdated(group, command, context);
  if (refusal !== undefined) return refusal;
  return accept(recordsOfCommit(group, command, resolved, context.nowMs), {});
}

/**
 * What a commit without metadata keeps. A reset keeps the basis of states, so that their transform
 * can tell skipped records from those that a member has read without the states.
 */
function keptMetadata(
  group: Group | undefined,
  { member, isClassic, transaction }: CommitOffsets,
  key: PartitionKey,
): string {
  const isReset = member === undefined && isClassic !== true && transaction === undefined;
  return isReset ? basisAfterReset(group?.offsets.get(key)?.metadata ?? "") : "";
}

function refuseOutdated(
  group: Group | undefined,
  { offsets, expected = [], transaction }: CommitOffsets,
  { topics }: GroupContext,
): Refusal | undefined {
  const refusal = refuseUnexpected(group, expected, topics);
  if (transaction !== undefined) {
    return (
      refusal ?? refuseContested(group, { expected, producerId: transaction.producerId }, topics)
    );
  }
  // A commit that is repeated after a lost answer finds its own offsets, and must succeed.
  return refusal && refuseUnexpected(group, offsets, topics) && refusal;
}

function recordsOfCommit(
  group: Group | undefined,
  { groupId, transaction, keepsNegative = false }: CommitOffsets,
  resolved: readonly OffsetFields[],
  nowMs: number,
): readonly GroupRecord[] {
  const keepsAll = keepsNegative || transaction !== undefined;
  const offsets = resolved.filter(({ offset }) => keepsAll || offset >= 0);
  const records: GroupRecord[] = [];
  if (offsets.length > 0) {
    if (group === undefined) {
      records.push({ type: "group-created", groupId, assignor: "uniform", atMs: nowMs });
    }
    if (transaction === undefined) records.push({ type: "offsets-committed", groupId, offsets });
    else records.push({ type: "offsets-pending", groupId, ...writerFields(transaction), offsets });
  }
  if (group === undefined || offsets.length === resolved.length) return records;
  const pending = pendingKeys(group);
  const forgotten = resolved
    .filter(({ offset }) => offset < 0)
    .map(({ topicId, partition }) => toPartitionKey(topicId, partition))
    .filter((key) => group.offsets.has(key) || pending.has(key));
  if (forgotten.length > 0) {
    records.push({ type: "offsets-deleted", groupId, partitions: partitionsByTopic(forgotten) });
  }
  return records;
}

function refuseWriter(
  { pendingWriters }: GroupsState,
  writer: OffsetsWriter | undefined,
): Refusal | undefined {
  if (writer === undefined || pendingWriters.size < PENDING_WRITERS_MAX) return undefined;
  if (pendingWriters.has(writer.producerId)) return undefined;
  const message = `${PENDING_WRITERS_MAX} transactions have offsets at this coordinator already`;
  return refuse("TRANSACTION_LIMIT", message);
}

/** Whether the member owns a partition or still has to give it up. */
function owns(
  group: Group | undefined,
  { member }: CommitOffsets,
  topic: TopicShape | undefined,
  partition: number,
): boolean {
  if (member === undefined || topic === undefined) return false;
  const known = group?.members.get(member.memberId);
  const key = toPartitionKey(topic.topicId, partition);
  return known?.assigned.has(key) === true || known?.revoking.has(key) === true;
}

/**
 * Finds a topic of the member's group by name, even if it was just deleted or is not known to this
 * coordinator yet.
 */
function ownTopicFinder(
  group: Group | undefined,
  { member }: CommitOffsets,
): (name: string) => TopicShape | undefined {
  // Built on first use: most commits do not need it, and a group may have thousands of topics.
  let topics: ReadonlyMap<string, TopicShape> | undefined;
  return (name) => {
    if (member === undefined || group === undefined) return undefined;
    topics ??= new Map([...group.topics.values()].map((topic) => [topic.name, topic]));
    return topics.get(name);
  };
}

/**
 * Tells whether an offset may be for a deleted topic's partition that the member must give up. The
 * group does not keep that topic's name. So the partition's number must match, and the name must
 * belong to no topic, or to one that may have been created in its place.
 */
function deletedPartitionMatcher(
  group: Group | undefined,
  { member }: CommitOffsets,
): (topic: TopicShape | undefined, partition: number) => boolean {
  const known = member && group?.members.get(member.memberId);
  if (group === undefined || known === undefined) return () => false;
  const held = [...known.assigned.keys(), ...known.revoking.keys()].map(parsePartitionKey);
  const heldTopics = new Set(held.map(({ topicId }) => topicId));
  const deleted = held.filter(({ topicId }) => !group.topics.has(topicId));
  const numbers = new Set<number>(deleted.map(({ partition }) => partition));
  // A member gains nothing before it has given partitions up, so it has none of a successor. That
  // had a subscriber before it existed, so the group begins it with 0 partitions.
  const mayBeSuccessor = ({ topicId }: TopicShape): boolean =>
    !heldTopics.has(topicId) && (group.begun.get(topicId) ?? 0) === 0;
  return (topic, partition) =>
    numbers.has(partition) && (topic === undefined || mayBeSuccessor(topic));
}

function refuseOffsets(
  offsets: readonly OffsetToCommit[],
  keepsNegative: boolean,
): Refusal | undefined {
  if (offsets.length < 1 || offsets.length > OFFSETS_PER_COMMIT_MAX) {
    const message = `a commit has 1 to ${OFFSETS_PER_COMMIT_MAX} offsets, not ${offsets.length}`;
    return refuse("INVALID_REQUEST", message);
  }
  const seen = new Set<string>();
  let metadataBytes = 0;
  for (const { topic, partition, offset, metadata } of offsets) {
    if (!Number.isSafeInteger(offset) || (offset < -1 && !keepsNegative)) {
      return refuse("INVALID_REQUEST", `${offset} is not an offset`);
    }
    if (!Number.isInteger(partition) || partition < 0) {
      return refuse("INVALID_REQUEST", `${partition} is not a partition`);
    }
    const place = `${topic}:${partition}`;
    if (seen.has(place)) return refuse("INVALID_REQUEST", `${place} is listed twice`);
    seen.add(place);
    const bytes = encodeUtf8(metadata).length;
    metadataBytes += bytes;
    if (bytes > OFFSET_METADATA_BYTES_MAX) {
      const message = `metadata of an offset has at most ${OFFSET_METADATA_BYTES_MAX} bytes`;
      return refuse("INVALID_REQUEST", message);
    }
  }
  if (metadataBytes > COMMIT_METADATA_BYTES_MAX) {
    const message = `metadata of one commit has at most ${COMMIT_METADATA_BYTES_MAX} bytes`;
    return refuse("INVALID_REQUEST", message);
  }
  return undefined;
}

function refuseCommitter(
  state: GroupsState,
  command: CommitOffsets,
  offsets: readonly OffsetFields[],
  { topics }: GroupContext,
): Refusal | undefined {
  const { groupId, member, isClassic = false } = command;
  if (member !== undefined) {
    const found = findMember(state, groupId, member.memberId);
    if ("code" in found) return found;
    const isCurrent = member.memberEpoch === found.member.memberEpoch;
    if (!isCurrent || command.allowsUnowned !== true) {
      // The group's description shows this epoch for a member that was left alone in an older one.
      const isAsDescribed =
        member.memberEpoch === found.group.assignmentEpoch &&
        !isCurrent &&
        ownsTarget(found.group, found.member);
      return refuseMember(
        found.member,
        (isAsDescribed ? found.member : member).memberEpoch,
        offsets,
      );
    }
    if (command.transaction === undefined) return undefined;
    // The partition's next owner processes the same records again.
    const assigned = offsets.filter(({ topicId }) => found.group.topics.has(topicId));
    return refuseMember(found.member, member.memberEpoch, assigned);
  }
  const group = state.groups.get(groupId);
  if (group === undefined && state.groups.size >= GROUPS_MAX) {
    return refuse("THROTTLED", `this coordinator has ${GROUPS_MAX} groups already`);
  }
  if (command.isAnonymous === true) return undefined;
  // No member reads a topic during its restore, so the restore may commit beside the members.
  const isUnread = ({ topic, topicId }: OffsetFields): boolean =>
    topics.byName(topic)?.isRestoring === true && group?.topics.has(topicId) !== true;
  if (offsets.every(isUnread)) return undefined;
  // A commit from outside conflicts with any member. A classic member's commit conflicts only with
  // `group.members`, whose partitions the coordinator assigns.
  const others = isClassic ? (group?.members.size ?? 0) : group && memberCount(group);
  if (others === undefined || others === 0) return undefined;
  return refuse("UNKNOWN_MEMBER", `group ${groupId} has ${others} members; commit as one of them`);
}

function refuseMember(
  member: Member,
  memberEpoch: number,
  offsets: readonly OffsetFields[],
): Refusal | undefined {
  const refusal = refuseEpoch(member, memberEpoch);
  if (refusal !== undefined) return refusal;
  for (const { topicId, topic, partition } of offsets) {
    const key = toPartitionKey(topicId, partition);
    const sinceEpoch = member.assigned.get(key) ?? member.revoking.get(key);
    if (sinceEpoch === undefined || sinceEpoch > memberEpoch) {
      const why = `it did not own ${topic}-${partition} in epoch ${memberEpoch}, or lost it since`;
      return refuseFenced(member, why);
    }
  }
  return undefined;
}
