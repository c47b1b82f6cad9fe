// The calls of `Admin` that change a group. Their dry runs change nothing on any broker.
import { CodedError } from "@stratalog/base";
import type { DescribeGroupResponse } from "@stratalog/protocol";
import type { Cluster } from "../../connection/cluster.ts";
import { partitionName } from "../../core/topic-partition.ts";
import { type CommitOffset, innerOffset } from "../committer.ts";
import type { OffsetCommit } from "../consumer-options.ts";
import { callCoordinator } from "../../connection/group-calls.ts";
import type { TakenChange } from "../../admin/admin-call.ts";
import type {
  CommittedOffset,
  DeleteOffsetsOptions,
  GroupDescription,
  GroupLag,
  OffsetResetOptions,
  PartitionReset,
} from "../../admin/admin-types.ts";
import { groupDescription, publicCommits } from "../../admin/describe.ts";
import { warnUnlessAllowed } from "../../admin/own-permissions.ts";
import { committedOffsets, groupLag, planReset, refuseMembers } from "./group-offsets.ts";

type Change = Pick<TakenChange<unknown>, "signal" | "isDryRun">;

const COMMITTED_OFFSETS_MAX = 10_000;

/** Asks a group's coordinator for its description. */
export async function askForGroup(
  cluster: Cluster,
  groupId: string,
  signal: AbortSignal | undefined,
): Promise<GroupDescription> {
  return groupDescription(await describe(cluster, groupId, signal));
}

/** Asks for a group's offsets, and for the ends of its partitions. */
export async function askForLag(
  cluster: Cluster,
  groupId: string,
  signal: AbortSignal | undefined,
): Promise<readonly GroupLag[]> {
  return await groupLag(cluster, await describe(cluster, groupId, signal), signal);
}

/** Plans a reset, and commits its offsets unless it is a dry run. */
export async function resetOffsets(
  cluster: Cluster,
  groupId: string,
  { options, signal, isDryRun }: TakenChange<OffsetResetOptions>,
): Promise<readonly PartitionReset[]> {
  const { to, topic, partition } = options;
  const topics = options.topics ?? (topic === undefined ? undefined : [topic]);
  const partitions = options.partitions ?? (partition === undefined ? undefined : [partition]);
  const group = await groupIfAny(cluster, groupId, signal);
  const plan = await planReset(cluster, group, {
    groupId,
    to,
    ...(topics && { topics }),
    ...(partitions && { partitions }),
    ...(signal && { signal }),
  });
  const offsets = plan.map((each) => ({ ...each, offset: each.to }));
  // A shift from offsets that a consumer has left since would repeat or skip all that it has read.
  const isShift = typeof to === "object" && "shift" in to;
  const committed = committedOffsets(group);
  const expected = (isShift ? plan : []).map((each) => {
    const offset = committed.get(partitionName(each)) ?? -1;
    return { topic: each.topic, partition: each.partition, offset };
  });
  try {
    await commitOffsets(cluster, { groupId, offsets, expected }, { signal, isDryRun });
  } catch (error) {
    // A member may have joined since the plan was made.
    refuseMembers(await groupIfAny(cluster, groupId, signal), groupId);
    throw error;
  }
  return plan;
}

/** Deletes a group without members. */
export async function deleteEmptyGroup(
  cluster: Cluster,
  groupId: string,
  { signal, isDryRun }: Change,
): Promise<void> {
  if (!isDryRun) {
    await callCoordinator(cluster, groupId, {
      method: "deleteGroup",
      request: { groupId },
      signal,
    });
    return;
  }
  await warnUnlessAllowed(cluster, [{ operation: "deleteGroup", name: groupId }], signal);
  const { members } = await askForGroup(cluster, groupId, signal);
  if (members.length > 0) throw hasMembers("GROUP_NOT_EMPTY", groupId);
}

/** Deletes a group's offsets in one topic, and returns them. */
export async function deleteOffsets(
  cluster: Cluster,
  groupId: string,
  { options, signal, isDryRun }: TakenChange<DeleteOffsetsOptions>,
): Promise<readonly CommittedOffset[]> {
  const {
    topic,
    partition,
    partitions = partition === undefined ? undefined : [partition],
  } = options;
  // The broker would take an empty list for all partitions.
  if (partitions?.length === 0) {
    throw new CodedError("INVALID_REQUEST", "partitions is empty: leave it out to select all");
  }
  const request = { groupId, topic, partitions, validateOnly: isDryRun };
  const call = { method: "deleteOffsets", request, signal } as const;
  return publicCommits((await callCoordinator(cluster, groupId, call)).offsets);
}

/** Sets offsets of a group without members. */
export async function commitOffsets(
  cluster: Cluster,
  commit: {
    readonly groupId: string;
    readonly offsets: readonly OffsetCommit[];
    readonly expected?: readonly CommitOffset[];
  },
  { signal, isDryRun }: Change,
): Promise<void> {
  const { groupId } = commit;
  const offsets = commit.offsets.map(innerOffset);
  if (!isDryRun) {
    const request = { groupId, offsets, expectedOffsets: commit.expected };
    await callCoordinator(cluster, groupId, { method: "commitOffsets", request, signal });
    return;
  }
  if (offsets.length === 0 || offsets.length > COMMITTED_OFFSETS_MAX) {
    throw new CodedError("INVALID_REQUEST", `pass 1 to ${COMMITTED_OFFSETS_MAX} offsets`);
  }
  const topics = [...new Set(offsets.map(({ topic }) => topic))];
  const reads = topics.map((name) => ({ operation: "fetch", name }) as const);
  await warnUnlessAllowed(
    cluster,
    [{ operation: "commitOffsets", name: groupId }, ...reads],
    signal,
  );
  const group = await groupIfAny(cluster, groupId, signal);
  await cluster.refresh(topics, signal);
  for (const { topic, partition } of offsets) {
    const { leaders } = await cluster.topic(topic, signal);
    if (partition >= 0 && partition < leaders.length) continue;
    const message = `topic ${topic} has no partition ${partition}`;
    throw new CodedError("UNKNOWN_TOPIC_OR_PARTITION", message, { details: { topic, partition } });
  }
  if (group !== undefined && group.members.length > 0) throw hasMembers("UNKNOWN_MEMBER", groupId);
}

function hasMembers(code: "GROUP_NOT_EMPTY" | "UNKNOWN_MEMBER", groupId: string): CodedError {
  return new CodedError(code, `group ${groupId} has members; stop them first`, {
    details: { groupId },
  });
}

function describe(
  cluster: Cluster,
  groupId: string,
  signal: AbortSignal | undefined,
): Promise<DescribeGroupResponse> {
  return callCoordinator(cluster, groupId, {
    method: "describeGroup",
    request: { groupId },
    signal,
  });
}

async function groupIfAny(
  cluster: Cluster,
  groupId: string,
  signal: AbortSignal | undefined,
): Promise<DescribeGroupResponse | undefined> {
  try {
    return await describe(cluster, groupId, signal);
  } catch (error) {
    if (CodedError.is(error) && error.code === "GROUP_NOT_FOUND") return undefined;
    throw error;
  }
}
