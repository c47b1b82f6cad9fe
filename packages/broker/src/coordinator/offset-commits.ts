import { CodedError, encodeUtf8, type GroupId, type MemberId } from "@stratalog/base";
import { type GroupCommand, OFFSET_METADATA_BYTES_MAX, type TopicsView } from "@stratalog/groups";
import type {
  CommitEach,
  GroupOffset,
  OffsetOutcome,
  OffsetRefusalCode,
} from "@stratalog/services";
import type { CoordinatorReplica } from "./coordinator-replica.ts";

type CommitCommand = Extract<GroupCommand, { readonly type: "commit-offsets" }>;

/**
 * Commits the valid offsets of a request, and returns an outcome for each partition. Called by
 * `RequestedGroups`.
 */
export async function commitEach(
  replica: CoordinatorReplica,
  { groupId: id, committer, offsets: all }: CommitEach,
): Promise<readonly OffsetOutcome[]> {
  const groupId = id as GroupId;
  // Of offsets for the same partition the last one counts. Some clients reset a group by committing
  // -2 ("earliest"), which becomes -1 here.
  const byPlace = new Map(
    all.map((one) => [
      `${one.topic}:${one.partition}`,
      { ...one, offset: Math.max(one.offset, -1) },
    ]),
  );
  const outcomes = [...byPlace.values()].map((one) => outcomeOf(one, replica.topics));
  const refuseAll = (refusal: OffsetRefusalCode): readonly OffsetOutcome[] => {
    return outcomes.map((outcome) => ({ ...outcome, refusal }));
  };
  const by = await committerOf(replica, groupId, committer);
  if (typeof by === "string") return refuseAll(by);
  const offsets = [...byPlace.values()].filter((_, index) => !outcomes[index]?.refusal);
  if (offsets.length === 0) return outcomes;
  try {
    await replica.machine.submit({ type: "commit-offsets", groupId, offsets, ...by });
    return outcomes;
  } catch (error) {
    const { code } = CodedError.from(error);
    if (code === "UNKNOWN_MEMBER") return refuseAll(code);
    if (code === "FENCED_MEMBER_EPOCH") return refuseAll("STALE_MEMBER_EPOCH");
    throw error;
  }
}

function outcomeOf(offset: GroupOffset, topics: TopicsView): OffsetOutcome {
  const { topic, partition, metadata } = offset;
  const refusal =
    encodeUtf8(metadata).length > OFFSET_METADATA_BYTES_MAX
      ? "OFFSET_METADATA_TOO_LARGE"
      : refuseMissing(topics, topic, partition);
  return { topic, partition, refusal };
}

/** The refusal for a partition that does not exist. */
export function refuseMissing(
  topics: TopicsView,
  topic: string,
  partition: number,
): "UNKNOWN_TOPIC_OR_PARTITION" | undefined {
  const count = topics.byName(topic)?.partitionCount ?? 0;
  return partition >= 0 && partition < count ? undefined : "UNKNOWN_TOPIC_OR_PARTITION";
}

/** The fields of the commit command that identify the committer, or why it may not commit. */
async function committerOf(
  { classic, machine }: CoordinatorReplica,
  groupId: GroupId,
  committer: CommitEach["committer"],
): Promise<Pick<CommitCommand, "member" | "isClassic"> | OffsetRefusalCode> {
  const { memberId, generation } = committer;
  if (memberId === "" && generation < 0) {
    // A commit from outside the group needs an empty group. The command checks stored members only,
    // so those that are still joining are checked here.
    const isEmpty = (classic.find(groupId)?.memberCount ?? 0) === 0;
    return isEmpty ? {} : "UNKNOWN_MEMBER";
  }
  // The coordinator assigns this group's partitions. Kafka sends the member epoch as `generation`.
  if ((machine.state.groups.get(groupId)?.members.size ?? 0) > 0) {
    return { member: { memberId: memberId as MemberId, memberEpoch: generation } };
  }
  // A "classic" group, whose members assign the partitions themselves, is checked in memory.
  const answer = await classic.act(groupId, (core) => core.commit(committer));
  return answer.ok ? { isClassic: true } : answer.code;
}
