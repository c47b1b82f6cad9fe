import {
  CodedError,
  type GroupPlace,
  type Lag,
  lagWithin,
  nextOffsetAt,
  present,
} from "@stratalog/base";
import type { DescribeGroupResponse } from "@stratalog/protocol";
import { groupPlaces } from "../core/group-places.ts";
import { type ResetRule, resetTarget } from "../core/offset-reset.ts";
import { toPublicOffset } from "../../core/public-offset.ts";
import { placeOf } from "../../core/options/option-kind.ts";
import { fromPublicTime } from "../../core/public-time.ts";
import { publicResult } from "../../core/public-result.ts";
import { partitionName, type TopicPartition, ungroup } from "../../core/topic-partition.ts";
import type { FoundOffset } from "../../connection/ask-leaders.ts";
import type { Cluster } from "../../connection/cluster.ts";
import { listOffsets, type OffsetSpec } from "../../connection/list-offsets.ts";
import type {
  GroupLag,
  OffsetResetOptions,
  PartitionReset,
  ResetPoint,
} from "../../admin/admin-types.ts";
import { allPartitions } from "../../admin/all-partitions.ts";
import { holderAt, stableOffsetAt } from "../../admin/partition-ends.ts";
import { warnOnce } from "../../runtime/warn-once.ts";

interface ResetRequest extends OffsetResetOptions {
  readonly groupId: string;
}

const RESET_PLACE = placeOf(["earliest", "latest"], ["offset", "timestamp", "shift"]);

/** A partition's first offset, and its leader's answer about its end. */
interface FoundBounds {
  readonly start: number;
  readonly end: FoundOffset;
}

/**
 * The lag of a group in the topics that it reads. A partition is left out only if it is empty, and
 * the group has neither an owner nor a place in it.
 */
export async function groupLag(
  cluster: Cluster,
  group: DescribeGroupResponse,
  signal: AbortSignal | undefined,
): Promise<readonly GroupLag[]> {
  if (group.hasHiddenTopics) {
    const text = `${hiddenTopicsText(group)}, so their lag is not included`;
    warnOnce(cluster.environment.logger, { group: group.groupId }, text);
  }
  const owners = new Map(
    group.members.flatMap(({ memberId, clientId, owned }) =>
      ungroup(owned).map((each) => [partitionName(each), { memberId, clientId }] as const),
    ),
  );
  const [committed, placeIn] = [committedOffsets(group), groupPlaces(group)];
  const owned = group.members.flatMap((member) => member.owned);
  const read = [...ungroup([...owned, ...group.fromFirst]), ...group.offsets];
  const bounds = await boundsOf(cluster, topicsOf(read), signal);
  const used = [...bounds.values()].flatMap(({ start, end }) => (end.offset > start ? end : []));
  const partitions = [
    ...new Map([...read, ...used].map((each) => [partitionName(each), each])).values(),
  ];
  return partitions.toSorted(byPlace).map(({ topic, partition }) => {
    const key = partitionName({ topic, partition });
    const [offset, found] = [committed.get(key), bounds.get(key)];
    const place = placeIn({ topic, partition });
    const behind = place === undefined || found === undefined ? undefined : lagAt(place, found);
    const heldBy = found && holderAt(found.end);
    return publicResult({
      topic,
      partition,
      memberId: owners.get(key)?.memberId,
      clientId: owners.get(key)?.clientId,
      committed: publicOffset(offset),
      end: publicOffset(found?.end.offset),
      lag: publicOffset(behind?.lag),
      ...(behind?.missed ? { missed: toPublicOffset(behind.missed) } : {}),
      ...(heldBy && { heldBy }),
    });
  });
}

/** A group that is past the stable offset reads uncommitted records, and so waits for nothing. */
function lagAt(place: GroupPlace, { start, end }: FoundBounds): Lag {
  const [offset, stableOffset] = [nextOffsetAt(place, start), stableOffsetAt(end)];
  return lagWithin(offset, { start, end: offset > stableOffset ? end.offset : stableOffset });
}

/**
 * Computes the offsets that a reset would set. Rejects with GROUP_NOT_EMPTY while the group has
 * members, and with INVALID_REQUEST when a shift has nothing to start from in a named partition.
 */
export async function planReset(
  cluster: Cluster,
  group: DescribeGroupResponse | undefined,
  request: ResetRequest,
): Promise<readonly PartitionReset[]> {
  refuseMembers(group, request.groupId);
  const { to, signal } = request;
  const placeIn = groupPlaces(group ?? { offsets: [], fromFirst: [] });
  const partitions = await wantedPartitions(cluster, group, request);
  const earliest = await lookUp(cluster, partitions, "earliest", signal);
  const latest = await lookUp(cluster, partitions, "latest", signal);
  const rule = ruleOf(to);
  const isByTime = typeof rule === "object" && "timestampMs" in rule;
  const atTime = isByTime ? await lookUp(cluster, partitions, rule, signal) : [];
  return partitions.flatMap((each, index) => {
    const place = placeIn(each);
    const end = present(latest[index], "the partition's end");
    const range = {
      earliest: earliest[index]?.offset ?? 0,
      latest: rule === "latest" ? stableOffsetAt(end) : end.offset,
    };
    const target = resetTarget({ ...each, ...range, place, atTime: atTime[index]?.offset }, rule);
    if (target === undefined) {
      if (request.topics === undefined) return [];
      const message = `${partitionName(each)} has no committed offset to shift from`;
      throw new CodedError("INVALID_REQUEST", message);
    }
    const { topic, partition } = each;
    const lag = toPublicOffset(lagAt(target, { start: range.earliest, end }).lag);
    const from = place === undefined ? place : toPublicOffset(nextOffsetAt(place, range.earliest));
    return publicResult({ topic, partition, from, to: toPublicOffset(target), lag });
  });
}

/** Throws GROUP_NOT_EMPTY while the group has members, because they would overwrite the offsets. */
export function refuseMembers(group: DescribeGroupResponse | undefined, groupId: string): void {
  const memberCount = group?.members.length ?? 0;
  if (memberCount === 0) return;
  throw new CodedError(
    "GROUP_NOT_EMPTY",
    `group ${groupId} has ${memberCount} members; stop them before its offsets are reset`,
    { details: { groupId, memberCount } },
  );
}

function ruleOf(to: ResetPoint): ResetRule {
  if (!RESET_PLACE.accepts(to)) {
    throw new CodedError("INVALID_REQUEST", `to: it must be ${RESET_PLACE.allowed}`);
  }
  if (typeof to === "string") return to;
  if ("timestamp" in to)
    return { timestampMs: Math.ceil(fromPublicTime(to.timestamp, "timestamp")) };
  const value = "offset" in to ? Number(to.offset) : to.shift;
  if (Number.isSafeInteger(value)) return to;
  throw new CodedError("INVALID_REQUEST", `to: ${String(value)} is not an integer`);
}

async function wantedPartitions(
  cluster: Cluster,
  group: DescribeGroupResponse | undefined,
  { topics, partitions, signal }: ResetRequest,
): Promise<readonly TopicPartition[]> {
  if (partitions !== undefined && topics?.length !== 1) {
    throw new CodedError(
      "INVALID_REQUEST",
      "partitions can only be selected together with exactly one topic",
    );
  }
  const all: TopicPartition[] = [];
  for (const topic of topics ?? committedTopics(cluster, group)) {
    if (partitions !== undefined) await cluster.topic(topic, signal);
    const numbers = partitions ?? (await allPartitions(cluster, topic, signal));
    all.push(...numbers.map((partition) => ({ topic, partition })));
  }
  return all;
}

/** The topics in which a group has offsets. Throws if there is none. */
function committedTopics(
  cluster: Cluster,
  group: DescribeGroupResponse | undefined,
): readonly string[] {
  const topics = topicsOf(group?.offsets ?? []);
  if (group?.hasHiddenTopics === true) {
    const hidden = hiddenTopicsText(group);
    if (topics.length === 0) {
      throw new CodedError("ACCESS_DENIED", `${hidden}, and no others: there is nothing to reset`);
    }
    const text = `${hidden}, so the reset leaves their offsets as they are`;
    cluster.environment.logger.warn({ group: group.groupId }, text);
  }
  if (topics.length > 0) return topics;
  throw new CodedError(
    "INVALID_REQUEST",
    "the group has no offsets: check its name, or name the topics to set",
  );
}

function topicsOf(partitions: readonly TopicPartition[]): readonly string[] {
  return [...new Set(partitions.map(({ topic }) => topic))].toSorted();
}

/** The bounds of all partitions of the topics; those without a leader or a topic are left out. */
async function boundsOf(
  cluster: Cluster,
  topics: readonly string[],
  signal: AbortSignal | undefined,
): Promise<ReadonlyMap<string, FoundBounds>> {
  const bounds = new Map<string, FoundBounds>();
  const asked = topics.map(async (topic) => {
    await cluster.refresh([topic], signal);
    const { leaders } = await cluster.topic(topic, signal);
    // Waiting for a missing leader would time out the answers of all others.
    const led = [...leaders.keys()].flatMap((partition) =>
      leaders[partition] === undefined ? [] : { topic, partition },
    );
    const [starts, ends] = await Promise.all([
      lookUp(cluster, led, "earliest", signal),
      lookUp(cluster, led, "latest", signal),
    ]);
    for (const [index, end] of ends.entries()) {
      const start = present(starts[index], "the partition's start").offset;
      bounds.set(partitionName(end), { start, end });
    }
  });
  for (const outcome of await Promise.allSettled(asked)) {
    if (outcome.status === "fulfilled") continue;
    const error = CodedError.from(outcome.reason);
    if (!error.retriable && error.code !== "REQUEST_TIMED_OUT") throw error;
    cluster.environment.logger.warn(
      { error: error.message },
      `the lag of some partitions is not known: ${error.message}`,
    );
  }
  return bounds;
}

function lookUp(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  at: OffsetSpec,
  signal: AbortSignal | undefined,
): Promise<readonly FoundOffset[]> {
  const queries = partitions.map(({ topic, partition }) => ({ topic, partition, at }));
  return listOffsets(cluster, queries, signal);
}

function hiddenTopicsText({ groupId }: DescribeGroupResponse): string {
  return `group ${groupId} reads topics that this user has no permission to describe`;
}

/** By the name of their partition. */
export function committedOffsets(
  group: DescribeGroupResponse | undefined,
): ReadonlyMap<string, number> {
  return new Map(group?.offsets.map((each) => [partitionName(each), each.offset]));
}

function byPlace(a: TopicPartition, b: TopicPartition): number {
  if (a.topic !== b.topic) return a.topic < b.topic ? -1 : 1;
  return a.partition - b.partition;
}

function publicOffset(offset: number | undefined): bigint | undefined {
  return offset === undefined ? undefined : toPublicOffset(offset);
}
