import { CodedError, type Lag, lagWithin, present } from "@stratalog/base";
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
  GroupDescription,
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

/** The lag of a group in every partition that a member owns or that has an offset. */
export async function groupLag(
  cluster: Cluster,
  group: GroupDescription,
  signal: AbortSignal | undefined,
): Promise<readonly GroupLag[]> {
  if (group.hasHiddenTopics === true) {
    const text = `${hiddenTopicsText(group)}, so their lag is not included`;
    warnOnce(cluster.environment.logger, { group: group.groupId }, text);
  }
  const owners = new Map(
    group.members.flatMap(({ memberId, clientId, owned }) =>
      ungroup(owned).map((each) => [partitionName(each), { memberId, clientId }] as const),
    ),
  );
  const committed = committedOffsets(group);
  const all = [...group.members.flatMap(({ owned }) => ungroup(owned)), ...group.offsets];
  const partitions = [...new Map(all.map((each) => [partitionName(each), each])).values()];
  const bounds = await boundsOf(cluster, partitions, signal);
  return partitions.toSorted(byPlace).map(({ topic, partition }) => {
    const key = partitionName({ topic, partition });
    const [offset, found] = [committed.get(key), bounds.get(key)];
    const behind = offset === undefined || found === undefined ? undefined : lagAt(offset, found);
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
function lagAt(offset: number, { start, end }: FoundBounds): Lag {
  const stableOffset = stableOffsetAt(end);
  return lagWithin(offset, { start, end: offset > stableOffset ? end.offset : stableOffset });
}

/**
 * Computes the offsets that a reset would set. Rejects with GROUP_NOT_EMPTY while the group has
 * members, and with INVALID_REQUEST when a shift finds no committed offset to start from.
 */
export async function planReset(
  cluster: Cluster,
  group: GroupDescription | undefined,
  request: ResetRequest,
): Promise<readonly PartitionReset[]> {
  refuseMembers(group, request.groupId);
  const { to, signal } = request;
  const committed = group === undefined ? new Map<string, number>() : committedOffsets(group);
  const partitions = await wantedPartitions(cluster, group, request);
  const earliest = await lookUp(cluster, partitions, "earliest", signal);
  const latest = await lookUp(cluster, partitions, "latest", signal);
  const rule = ruleOf(to);
  const isByTime = typeof rule === "object" && "timestampMs" in rule;
  const atTime = isByTime ? await lookUp(cluster, partitions, rule, signal) : [];
  return partitions.map((each, index) => {
    const known = committed.get(partitionName(each));
    const end = present(latest[index], "the partition's end");
    const range = {
      earliest: earliest[index]?.offset ?? 0,
      latest: rule === "latest" ? stableOffsetAt(end) : end.offset,
    };
    const target = resetTarget(
      { ...each, ...range, committed: known, atTime: atTime[index]?.offset },
      rule,
    );
    if (target === undefined) {
      const message = `${partitionName(each)} has no committed offset to shift from`;
      throw new CodedError("INVALID_REQUEST", message);
    }
    const { topic, partition } = each;
    const lag = toPublicOffset(lagAt(target, { start: range.earliest, end }).lag);
    const place = { topic, partition, from: publicOffset(known), to: toPublicOffset(target) };
    return publicResult({ ...place, lag });
  });
}

/** Throws GROUP_NOT_EMPTY while the group has members, because they would overwrite the offsets. */
export function refuseMembers(group: GroupDescription | undefined, groupId: string): void {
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
  group: GroupDescription | undefined,
  { topics, partitions, signal }: ResetRequest,
): Promise<readonly TopicPartition[]> {
  if (partitions !== undefined && topics?.length !== 1) {
    throw new CodedError(
      "INVALID_REQUEST",
      "partitions can only be selected together with exactly one topic",
    );
  }
  if (topics === undefined) {
    const known = (group?.offsets ?? []).map(({ topic, partition }) => ({ topic, partition }));
    if (group?.hasHiddenTopics === true) {
      const hidden = hiddenTopicsText(group);
      if (known.length === 0) {
        throw new CodedError(
          "ACCESS_DENIED",
          `${hidden}, and no others: there is nothing to reset`,
        );
      }
      const text = `${hidden}, so the reset leaves their offsets as they are`;
      cluster.environment.logger.warn({ group: group.groupId }, text);
    }
    if (known.length > 0) return known.toSorted(byPlace);
    throw new CodedError(
      "INVALID_REQUEST",
      "the group has no offsets: check its name, or name the topics to set",
    );
  }
  const all: TopicPartition[] = [];
  for (const topic of topics) {
    if (partitions !== undefined) await cluster.topic(topic, signal);
    const numbers = partitions ?? (await allPartitions(cluster, topic, signal));
    all.push(...numbers.map((partition) => ({ topic, partition })));
  }
  return all;
}

/** The bounds by partition; partitions without a leader or a topic are left out. */
async function boundsOf(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  signal: AbortSignal | undefined,
): Promise<ReadonlyMap<string, FoundBounds>> {
  const topics = [...new Set(partitions.map(({ topic }) => topic))];
  const bounds = new Map<string, FoundBounds>();
  const asked = topics.map(async (topic) => {
    await cluster.refresh([topic], signal);
    const { leaders } = await cluster.topic(topic, signal);
    // Waiting for a missing leader would time out the answers of all others.
    const led = partitions.filter(
      (each) => each.topic === topic && leaders[each.partition] !== undefined,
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

function hiddenTopicsText({ groupId }: GroupDescription): string {
  return `group ${groupId} reads topics that this user has no permission to describe`;
}

function committedOffsets(group: GroupDescription): ReadonlyMap<string, number> {
  return new Map(group.offsets.map((each) => [partitionName(each), Number(each.offset)]));
}

function byPlace(a: TopicPartition, b: TopicPartition): number {
  if (a.topic !== b.topic) return a.topic < b.topic ? -1 : 1;
  return a.partition - b.partition;
}

function publicOffset(offset: number | undefined): bigint | undefined {
  return offset === undefined ? undefined : toPublicOffset(offset);
}
