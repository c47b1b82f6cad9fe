import type { GroupId, MemberId } from "@stratalog/base";
import { type AssignorName, type Group, type Member, membersById } from "./group.ts";
import { ownedPartitionsOf } from "./owned-partitions.ts";
import { type PartitionKey, partitionsByTopic } from "./partition-key.ts";
import { ownsTarget } from "./reconcile.ts";
import type { OffsetFields } from "./records.ts";
import { offsetFields } from "./snapshot.ts";

/**
 * A member's target is the set of partitions that it should own after the rebalance.
 * - empty: no members.
 * - assigning: targets are not computed yet.
 * - reconciling: partitions are moving between members.
 * - stable: all members own their targets.
 */
export type GroupStateName = "empty" | "assigning" | "reconciling" | "stable";

/** Partitions of one topic, by name. */
export interface NamedPartitions {
  readonly topic: string;
  readonly partitions: readonly number[];
}

/** One member in a description. */
export interface MemberView {
  readonly memberId: MemberId;
  readonly instanceId: string;
  readonly clientId: string;
  /** The version of the group (its epoch) that the member has caught up with. */
  readonly memberEpoch: number;
  readonly topics: readonly string[];
  readonly prefixes: readonly string[];
  /** Empty: none. */
  readonly pattern: string;
  readonly owned: readonly NamedPartitions[];
  readonly target: readonly NamedPartitions[];
}

/** A group with its members, sorted by id, and its committed offsets. */
export interface GroupView {
  readonly groupId: GroupId;
  readonly state: GroupStateName;
  /** Grows with every change of members, subscriptions or partition counts. */
  readonly groupEpoch: number;
  /** The group epoch that the targets were computed for. */
  readonly assignmentEpoch: number;
  readonly assignor: AssignorName;
  readonly members: readonly MemberView[];
  readonly offsets: readonly OffsetFields[];
}

/** The group's state in Kafka's words. */
export function groupStateName(group: Group): GroupStateName {
  if (group.members.size === 0) return "empty";
  if (group.assignmentEpoch < group.groupEpoch) return "assigning";
  const isSettled = [...group.members.values()].every((member) => ownsTarget(group, member));
  return isSettled ? "stable" : "reconciling";
}

/** What clients see of a group. */
export function describeGroup(group: Group): GroupView {
  const { groupId, groupEpoch, assignmentEpoch, assignor } = group;
  const members = membersById(group).map((member) => describeMember(group, member));
  const state = groupStateName(group);
  const offsets = offsetFields(group);
  return { groupId, state, groupEpoch, assignmentEpoch, assignor, members, offsets };
}

/**
 * Partitions with the topic names that the group knows. Partitions of deleted topics are omitted.
 */
export function namedPartitions(
  group: Group,
  keys: Iterable<PartitionKey>,
): readonly NamedPartitions[] {
  return partitionsByTopic(keys)
    .flatMap(({ topicId, partitions }) => {
      const topic = group.topics.get(topicId)?.name;
      return topic === undefined ? [] : [{ topic, partitions }];
    })
    .toSorted((a, b) => (a.topic < b.topic ? -1 : 1));
}

function describeMember(group: Group, member: Member): MemberView {
  const { memberId, instanceId = "", clientId, topics, prefixes = [], pattern = "" } = member;
  // A member that a rebalance has left alone has finished it.
  const memberEpoch = ownsTarget(group, member) ? group.assignmentEpoch : member.memberEpoch;
  const owned = namedPartitions(group, ownedPartitionsOf(member).keys());
  const target = namedPartitions(group, group.targets.get(memberId) ?? []);
  return { memberId, instanceId, clientId, memberEpoch, topics, prefixes, pattern, owned, target };
}
