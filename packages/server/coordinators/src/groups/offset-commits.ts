import { CodedError, encodeUtf8, type GroupId, type MemberId } from "@stratalog/base";
import {
  COMMIT_METADATA_BYTES_MAX,
  type GroupCommand,
  OFFSET_METADATA_BYTES_MAX,
  OFFSETS_PER_COMMIT_MAX,
  type TopicsView,
} from "@stratalog/groups";
import type {
  CommitEach,
  CommitRequest,
  GroupOffset,
  OffsetOutcome,
  OffsetRefusalCode,
} from "@stratalog/services";
import type { TransactionWriter } from "@stratalog/transactions";
import type { GroupsPartition } from "./groups-partition.ts";

type CommitCommand = Extract<GroupCommand, { readonly type: "commit-offsets" }>;

/** The fields of the commit command that identify the committer. */
type Committer = Pick<CommitCommand, "member" | "isClassic" | "allowsUnowned" | "isAnonymous">;

/** Stores what fits into one command. Resolves with the refusal of the committer, if any. */
type Store = (offsets: readonly GroupOffset[]) => Promise<OffsetRefusalCode | undefined>;

/** Commits all offsets of a request, or none. */
export async function commitAll(replica: GroupsPartition, request: CommitRequest): Promise<void> {
  const { member, offsets, expected, transaction } = request;
  const groupId = request.groupId as GroupId;
  const command = {
    type: "commit-offsets" as const,
    groupId,
    offsets,
    ...(expected && { expected }),
    ...(member === undefined
      ? {}
      : { member: { ...member, memberId: member.memberId.toLowerCase() as MemberId } }),
  };
  if (transaction === undefined) {
    await replica.machine.submit(command);
    return;
  }
  await replica.classic.whenReady(groupId);
  await replica.transactions.whenAdmitted(transaction, (admitted) =>
    replica.machine.submit({ ...command, transaction: admitted }),
  );
}

/** Commits the valid offsets of a request, and returns an outcome for each partition. */
export async function commitEach(
  replica: GroupsPartition,
  request: CommitEach,
): Promise<readonly OffsetOutcome[]> {
  // A new leader knows the group's members only once it has caught up.
  await replica.classic.whenReady(request.groupId as GroupId);
  const store =
    request.transaction === undefined
      ? await plainStore(replica, request)
      : pendingStore(replica, request, request.transaction);
  // Of offsets for the same partition the last one counts.
  const offsets = [...new Map(request.offsets.map((one) => [placeOf(one), one])).values()];
  if (typeof store === "string") return offsets.map((one) => outcomeOf(one, store));
  const checked = offsets.map((one) => outcomeOf(one, refuseOffset(one, replica.topics)));
  const valid = offsets.filter((_, index) => checked[index]?.refusal === undefined);
  // All chunks are submitted at once, so that a later commit cannot overtake one of them.
  const chunks = inChunks(valid).map((chunk) => commit(store, chunk));
  const committed = new Map((await Promise.all(chunks)).flat().map((one) => [placeOf(one), one]));
  return checked.map((outcome) => committed.get(placeOf(outcome)) ?? outcome);
}

async function plainStore(
  replica: GroupsPartition,
  { groupId: id, committer }: CommitEach,
): Promise<Store | OffsetRefusalCode> {
  const groupId = id as GroupId;
  const by = committerOf(replica, groupId, committer);
  if (by.isClassic === true) {
    const answer = await replica.classic.act(groupId, (core) => core.commit(committer));
    if (!answer.ok) return answer.code;
  }
  return async (chunk) => {
    // kafkajs resets a group by committing -2 ("earliest") or -1 ("latest").
    const command = { groupId, ...by, offsets: chunk, keepsNegative: true };
    await replica.machine.submit({ type: "commit-offsets", ...command });
    return undefined;
  };
}

/** The member is checked after the admission: the group may rebalance during the query. */
function pendingStore(
  replica: GroupsPartition,
  { groupId: id, committer }: CommitEach,
  transaction: TransactionWriter,
): Store {
  const groupId = id as GroupId;
  const { memberId, instanceId, generation } = committer;
  const isAnonymous = generation < 0 && memberId === "" && instanceId === undefined;
  return (offsets) =>
    replica.transactions.whenAdmitted(transaction, async (admitted) => {
      const by: Committer = isAnonymous
        ? { isAnonymous }
        : committerOf(replica, groupId, committer);
      if (by.isClassic === true) {
        const answer = replica.classic.actNow(groupId, (core) =>
          core.commitInTransaction(committer),
        );
        if (!answer.ok) return answer.code;
      }
      const command = { groupId, ...by, offsets, keepsNegative: true, transaction: admitted };
      await replica.machine.submit({ type: "commit-offsets", ...command });
      return undefined;
    });
}

function placeOf({ topic, partition }: Pick<GroupOffset, "topic" | "partition">): string {
  return `${topic}:${partition}`;
}

/** Commits what fits into one command. */
async function commit(
  store: Store,
  chunk: readonly GroupOffset[],
): Promise<readonly OffsetOutcome[]> {
  const all = (refusal?: OffsetRefusalCode) => chunk.map((one) => outcomeOf(one, refusal));
  try {
    return all(await store(chunk));
  } catch (error) {
    const { code, details } = CodedError.from(error);
    if (code === "UNKNOWN_MEMBER") return all(code);
    if (code === "FENCED_MEMBER_EPOCH") return all("STALE_MEMBER_EPOCH");
    // A topic changed while the command waited. The offsets of the other topics are still valid.
    const rest = chunk.filter(({ topic }) => topic !== details["topic"]);
    if (code !== "UNKNOWN_TOPIC_OR_PARTITION" || rest.length === chunk.length) throw error;
    const refused = all(code).filter(({ topic }) => topic === details["topic"]);
    return rest.length === 0 ? refused : [...refused, ...(await commit(store, rest))];
  }
}

/** Splits offsets by the limits of one command, which Kafka's clients do not know. */
function inChunks(offsets: readonly GroupOffset[]): readonly (readonly GroupOffset[])[] {
  const chunks: GroupOffset[][] = [];
  let chunk: GroupOffset[] = [];
  let chunkBytes = 0;
  for (const one of offsets) {
    const sizeBytes = encodeUtf8(one.metadata).length;
    if (
      chunk.length === OFFSETS_PER_COMMIT_MAX ||
      chunkBytes + sizeBytes > COMMIT_METADATA_BYTES_MAX
    ) {
      chunks.push(chunk);
      [chunk, chunkBytes] = [[], 0];
    }
    chunk.push(one);
    chunkBytes += sizeBytes;
  }
  return chunk.length === 0 ? chunks : [...chunks, chunk];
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

/** With `isClassic` the caller must check the member, which only the leader's memory knows. */
function committerOf(
  { classic, machine }: GroupsPartition,
  groupId: GroupId,
  { memberId, generation }: CommitEach["committer"],
): Committer {
  const hasAssigned = (machine.state.groups.get(groupId)?.members.size ?? 0) > 0;
  const hasClassic = (classic.find(groupId)?.memberCount ?? 0) > 0;
  // A negative generation is that of a commit from outside, whatever ids the client has made up.
  if (generation < 0 && !hasAssigned && !hasClassic) return {};
  if (!hasAssigned) return { isClassic: true };
  // The coordinator assigns this group's partitions. Kafka sends the member epoch as `generation`.
  const member = { memberId: memberId as MemberId, memberEpoch: generation };
  return { member, allowsUnowned: true };
}
