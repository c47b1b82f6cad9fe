import { CodedError, encodeUtf8, type GroupId, type MemberId } from "@stratalog/base";
import {
  COMMIT_METADATA_BYTES_MAX,
  type GroupCommand,
  OFFSET_METADATA_BYTES_MAX,
  OFFSETS_PER_COMMIT_MAX,
  type TopicsView,
} from "@stratalog/groups";
import { LEVEL } from "@stratalog/metadata";
import type {
  CommitEach,
  GroupOffset,
  OffsetOutcome,
  OffsetRefusalCode,
} from "@stratalog/services";
import type { GroupsPartition } from "./groups-partition.ts";

type CommitCommand = Extract<GroupCommand, { readonly type: "commit-offsets" }>;

/** Commits the valid offsets of a request, and returns an outcome for each partition. */
export async function commitEach(
  replica: GroupsPartition,
  { groupId: id, committer, offsets: all }: CommitEach,
): Promise<readonly OffsetOutcome[]> {
  const groupId = id as GroupId;
  const by = await committerOf(replica, groupId, committer);
  // Of offsets for the same partition the last one counts.
  const offsets = [...new Map(all.map((one) => [placeOf(one), one])).values()];
  if (typeof by === "string") return offsets.map((one) => outcomeOf(one, by));
  const checked = offsets.map((one) => outcomeOf(one, refuseOffset(one, replica.topics)));
  const valid = offsets.filter((_, index) => checked[index]?.refusal === undefined);
  // All parts are submitted at once, so that a later commit cannot overtake one of them.
  const parts = inParts(valid).map((part) => commit(replica, { groupId, ...by }, part));
  const committed = new Map((await Promise.all(parts)).flat().map((one) => [placeOf(one), one]));
  return checked.map((outcome) => committed.get(placeOf(outcome)) ?? outcome);
}

function placeOf({ topic, partition }: Pick<GroupOffset, "topic" | "partition">): string {
  return `${topic}:${partition}`;
}

/** Commits what fits into one command. */
async function commit(
  replica: GroupsPartition,
  by: Omit<CommitCommand, "type" | "offsets">,
  part: readonly GroupOffset[],
): Promise<readonly OffsetOutcome[]> {
  // kafkajs resets a group by committing -2 ("earliest") or -1 ("latest"). Until such a number can
  // be stored it forgets the committed offset, so that consumers follow their own rule.
  const keepsNegative = replica.featureLevel >= LEVEL.negativeOffsets;
  const offsets = keepsNegative
    ? part
    : part.map((one) => ({ ...one, offset: Math.max(one.offset, -1) }));
  const all = (refusal?: OffsetRefusalCode) => part.map((one) => outcomeOf(one, refusal));
  try {
    await replica.machine.submit({ type: "commit-offsets", ...by, offsets, keepsNegative });
    return all();
  } catch (error) {
    const { code, details } = CodedError.from(error);
    if (code === "UNKNOWN_MEMBER") return all(code);
    if (code === "FENCED_MEMBER_EPOCH") return all("STALE_MEMBER_EPOCH");
    // A topic changed while the command waited. The offsets of the other topics are still valid.
    const rest = part.filter(({ topic }) => topic !== details["topic"]);
    if (code !== "UNKNOWN_TOPIC_OR_PARTITION" || rest.length === part.length) throw error;
    const refused = all(code).filter(({ topic }) => topic === details["topic"]);
    return rest.length === 0 ? refused : [...refused, ...(await commit(replica, by, rest))];
  }
}

/** Splits offsets by the limits of one command, which Kafka's clients do not know. */
function inParts(offsets: readonly GroupOffset[]): readonly (readonly GroupOffset[])[] {
  const parts: GroupOffset[][] = [];
  let part: GroupOffset[] = [];
  let partBytes = 0;
  for (const one of offsets) {
    const sizeBytes = encodeUtf8(one.metadata).length;
    if (
      part.length === OFFSETS_PER_COMMIT_MAX ||
      partBytes + sizeBytes > COMMIT_METADATA_BYTES_MAX
    ) {
      parts.push(part);
      [part, partBytes] = [[], 0];
    }
    part.push(one);
    partBytes += sizeBytes;
  }
  return part.length === 0 ? parts : [...parts, part];
}

function outcomeOf(
  { topic, partition }: GroupOffset,
  refusal: OffsetRefusalCode | undefined,
): OffsetOutcome {
  return { topic, partition, refusal };
}

function refuseOffset(
  { topic, partition, offset, metadata }: GroupOffset,
  topics: TopicsView,
): OffsetRefusalCode | undefined {
  if (encodeUtf8(metadata).length > OFFSET_METADATA_BYTES_MAX) return "OFFSET_METADATA_TOO_LARGE";
  // A number from 2^53 on was rounded when it was read, and another offset would be stored.
  if (!Number.isSafeInteger(offset)) return "OFFSET_OUT_OF_RANGE";
  return refuseMissing(topics, topic, partition);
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
  { classic, machine }: GroupsPartition,
  groupId: GroupId,
  committer: CommitEach["committer"],
): Promise<Pick<CommitCommand, "member" | "isClassic" | "allowsUnowned"> | OffsetRefusalCode> {
  const { memberId, generation } = committer;
  // A new leader knows the group's members only once it has caught up.
  await classic.whenReady(groupId);
  const hasAssigned = (machine.state.groups.get(groupId)?.members.size ?? 0) > 0;
  const hasClassic = (classic.find(groupId)?.memberCount ?? 0) > 0;
  // A negative generation is that of a commit from outside, whatever ids the client has made up.
  if (generation < 0 && !hasAssigned && !hasClassic) return {};
  // The coordinator assigns this group's partitions. Kafka sends the member epoch as `generation`.
  if (hasAssigned) {
    const member = { memberId: memberId as MemberId, memberEpoch: generation };
    return { member, allowsUnowned: true };
  }
  // A "classic" group, whose members assign the partitions themselves, is checked in memory.
  const answer = await classic.act(groupId, (core) => core.commit(committer));
  return answer.ok ? { isClassic: true } : answer.code;
}
