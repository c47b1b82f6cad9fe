import type { GroupId, MemberId, TopicId } from "@stratalog/base";
import { assign } from "./assignors/assign.ts";
import type { AssignorMember } from "./assignors/assignor.ts";
import { preferredAssignor } from "./assignors/preferred-assignor.ts";
import { beginTopics, type BeginningCause } from "./begin-topics.ts";
import type { GroupContext } from "./commands/command-result.ts";
import type { Draft } from "./draft.ts";
import { type Group, type Member, membersById, type SubscribedTopic, wantsTopic } from "./group.ts";
import { PARTITIONS_PER_GROUP_MAX } from "./limits.ts";
import { ownersOf, ownedList } from "./owned-partitions.ts";
import { type PartitionKey, partitionsByTopic } from "./partition-key.ts";
import { ownsTarget, reconcileMember } from "./reconcile.ts";
import type { TopicsView } from "./topics-view.ts";

/** The members that can be sent an assignment now. */
interface Audience extends Pick<GroupContext, "canTell"> {
  /** The members whose own commands are being handled. */
  readonly askers?: ReadonlySet<MemberId>;
}

/** The reason for a rebalance and the current topics. */
export interface RebalanceCause extends GroupContext, Audience, BeginningCause {
  /**
   * members: a member joined, left or changed its subscription. topics: the cluster's topics
   * changed, which may or may not affect this group.
   */
  readonly reason: "members" | "topics";
}

/**
 * Adapts a group to its members and topics. Adds to `draft` the records of a new epoch, of new
 * targets (the partitions that each member should own), and of the first steps towards them.
 */
export function rebalance(draft: Draft, groupId: GroupId, change: RebalanceCause): void {
  const group = draft.group(groupId);
  const topics = subscribedTopics(group, change.topics);
  if (change.reason === "topics" && isSame(topics, group.topics)) return;
  beginTopics(draft, group, topics, change);
  const epoch = group.groupEpoch + 1;
  draft.add({ type: "group-changed", groupId, epoch, topics });
  const assignor = preferredAssignor(group);
  if (assignor !== group.assignor) draft.add({ type: "assignor-changed", groupId, assignor });
  retarget(draft, groupId, epoch, change);
  reconcile(draft, groupId, change);
}

/**
 * Moves every member of the audience as far towards its target as is possible now. A member
 * gains only free partitions; the others must first be reported as given up by their owners.
 *
 * A member that already owns its target keeps its epoch until it asks. Otherwise each change would
 * cost a record, a message and a report for every member.
 */
export function reconcile(draft: Draft, groupId: GroupId, { canTell, askers }: Audience): void {
  const group = draft.group(groupId);
  const holders = ownersOf(group);
  for (const member of membersById(group)) {
    const isLeftAlone = ownsTarget(group, member) || canTell?.(groupId, member.memberId) === false;
    if (isLeftAlone && askers?.has(member.memberId) !== true) continue;
    const partitions = group.targets.get(member.memberId) ?? new Set<PartitionKey>();
    const target = { epoch: group.assignmentEpoch, partitions };
    const next = reconcileMember(member, target, (key) => !holders.has(key));
    if (next === member) continue;
    for (const key of next.assigned.keys()) holders.set(key, next);
    draft.add(memberAssigned(groupId, next));
  }
}

/** The record with a member's current assignment. */
export function memberAssigned(groupId: GroupId, member: Member) {
  const { memberId, memberEpoch, revision, state } = member;
  const assigned = ownedList(member.assigned);
  const revoking = ownedList(member.revoking);
  const type = "member-assigned" as const;
  return { type, groupId, memberId, memberEpoch, revision, state, assigned, revoking };
}

/** Computes the targets of a group and records those that changed. */
function retarget(draft: Draft, groupId: GroupId, epoch: number, context: GroupContext): void {
  const group = draft.group(groupId);
  const topics = [...group.topics.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const members = assignorMembers(group, context);
  const targets = assign(group.assignor, { members, topics });
  const changed = members.flatMap(({ memberId, previous }) => {
    const partitions = targets.get(memberId) ?? new Set<PartitionKey>();
    if (isSameSet(partitions, previous)) return [];
    return [{ memberId, partitions: partitionsByTopic(partitions) }];
  });
  draft.add({ type: "target-assigned", groupId, epoch, targets: changed });
}

function assignorMembers(group: Group, context: GroupContext): readonly AssignorMember[] {
  const { topics: view, isClosing } = context;
  const all = [...group.topics.values()];
  // Most members have the same subscription, which is matched against the topics only once.
  const matched = new Map<string, ReadonlySet<TopicId>>();
  return membersById(group).map((member) => {
    const key = JSON.stringify([member.topics, member.prefixes, member.pattern]);
    const topics = matched.getOrInsertComputed(
      key,
      () =>
        new Set(all.filter(({ name }) => wantsTopic(member, name, view)).map((one) => one.topicId)),
    );
    const previous = group.targets.get(member.memberId) ?? new Set<PartitionKey>();
    const isOut = isClosing?.(group.groupId, member.memberId) === true;
    return { memberId: member.memberId, topics: isOut ? new Set<TopicId>() : topics, previous };
  });
}

/** The readable topics with at least one subscriber, sorted by name. */
function subscribedTopics(group: Group, view: TopicsView): readonly SubscribedTopic[] {
  const members = [...group.members.values()];
  const names = new Set(members.flatMap((member) => member.topics));
  for (const prefix of new Set(members.flatMap((member) => member.prefixes ?? []))) {
    for (const name of view.namesWithPrefix(prefix)) names.add(name);
  }
  for (const pattern of new Set(members.flatMap((member) => member.pattern ?? []))) {
    for (const name of view.namesWithPrefix("")) {
      if (view.matches(pattern, name)) names.add(name);
    }
  }
  const topics: SubscribedTopic[] = [];
  let total = 0;
  for (const name of [...names].toSorted()) {
    const topic = view.byName(name);
    if (topic === undefined || topic.isRestoring === true) continue;
    total += topic.partitionCount;
    if (total > PARTITIONS_PER_GROUP_MAX) break;
    topics.push({ topicId: topic.topicId, name, partitionCount: topic.partitionCount });
  }
  return topics;
}

function isSame(
  topics: readonly SubscribedTopic[],
  known: ReadonlyMap<TopicId, SubscribedTopic>,
): boolean {
  if (topics.length !== known.size) return false;
  return topics.every(({ topicId, partitionCount }) => {
    return known.get(topicId)?.partitionCount === partitionCount;
  });
}

function isSameSet(a: ReadonlySet<PartitionKey>, b: ReadonlySet<PartitionKey>): boolean {
  return a.size === b.size && a.isSubsetOf(b);
}
