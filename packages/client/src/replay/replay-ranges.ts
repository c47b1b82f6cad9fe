import { CodedError, SUBCODE, type TimeRange } from "@stratalog/base";
import { partitionOfKey } from "@stratalog/record-batch";
import type { KnownTopic } from "../connection/core/metadata-cache.ts";
import { fromPublicOffset } from "../core/public-offset.ts";
import { planReplay, type ReplayPartition, type PartitionRange } from "./core/replay-plan.ts";
import {
  compactedToOfCursor,
  cursorOutOfRange,
  offsetsOfCursor,
  parseCursor,
} from "./core/topic-cursor.ts";
import type { Cluster } from "../connection/cluster.ts";
import { listOffsets, offsetSpecOf, type OffsetSpec } from "../connection/list-offsets.ts";
import { missedTombstones, missesTombstones, withWayOn } from "../fetch/core/missed-tombstones.ts";
import { streamKey } from "../fetch/read-key.ts";
import { wholeTopic } from "./newest-topic.ts";
import { cursorIn, REPLAY_END, type ReplayEnd, type ReplayOptions } from "./replay-options.ts";
import { checkNoneDeleted } from "./time-selection.ts";

type RangeOptions = Pick<
  ReplayOptions,
  "topic" | "partitions" | "keys" | "from" | "to" | "uncommitted"
>;

/** The range of each partition that a replay reads. Throws OFFSET_OUT_OF_RANGE. */
export function rangesOf(
  bounds: readonly ReplayPartition[],
  from: RangeOptions["from"],
): readonly PartitionRange[] {
  const plan = planReplay(bounds);
  if (plan.ok) {
    for (const each of bounds) checkTombstones(each, from);
    return plan.ranges;
  }
  const error = outOfRangeError(plan.outOfRange);
  if (cursorIn(from) === undefined) throw error;
  const where = plan.outOfRange.wantedStart < plan.outOfRange.earliest ? "expired" : "beyond-end";
  throw cursorOutOfRange(where, error.message, error.details);
}

/** A read by the key index has no fetch that would notice, and `start` must refuse the cursor. */
function checkTombstones(bounds: ReplayPartition, from: RangeOptions["from"]): void {
  const { wantedStart: position, wantedEnd: end, compactedTo, tombstonesRemovedBelow = 0 } = bounds;
  if (!missesTombstones({ position, end, compactedTo }, tombstonesRemovedBelow)) return;
  throw replayError(missedTombstones(bounds, position, tombstonesRemovedBelow), from);
}

/** The error of a replay that has missed tombstones. */
export function replayError(missed: CodedError, from: RangeOptions["from"]): CodedError {
  if (cursorIn(from) === undefined) return withWayOn(missed, "empty the copy, and read again");
  const details = { subcode: SUBCODE.cursorExpired };
  return withWayOn(missed, "empty the copy, and start without the cursor", details);
}

/**
 * Looks up, for each partition, the offsets that `from` and `to` stand for (`wantedStart`,
 * `wantedEnd`) and the offsets that the log has (`earliest`, `latest`). A time is a position,
 * unless the caller selects the records by their `times`: the offsets then enclose all of those.
 */
export async function resolveBounds(
  cluster: Cluster,
  options: RangeOptions,
  signal?: AbortSignal,
  times?: TimeRange,
): Promise<readonly ReplayPartition[]> {
  const { topic, from = "earliest", to = "end", uncommitted = false } = options;
  // A malformed cursor costs no request.
  for (const cursor of [cursorIn(from), cursorIn(to)])
    if (cursor !== undefined) parseCursor(cursor);
  const known = await wholeTopic(cluster, topic, signal);
  const all = known.leaders.map((_leader, partition) => partition);
  const partitions = [...new Set(options.partitions ?? all)];
  const ask = (at: OffsetSpec, some: readonly number[] = partitions) => {
    const queries = some.map((partition) => ({ topic, partition, at }));
    return listOffsets(cluster, queries, signal);
  };
  const resolve = async (at: OffsetSpec) => (await ask(at)).map(({ offset }) => offset);
  // The end is looked up first, so that records that are appended meanwhile are not part of the
  // replay.
  // As for a consumer, "latest" lies before the open transactions, whose records are yet to appear.
  const latest = await resolve(from === "latest" && !uncommitted ? "stable" : "latest");
  const place = { known, partitions, resolve };
  const toMs = times?.toMs ?? Infinity;
  // A late record can be anywhere. An end skips nothing, so the cursor of any replay may be one.
  const wantedEnd =
    toMs < Infinity ? latest : await resolvePoint(to, { ...place, named: latest, toMs: -Infinity });
  const selects = times !== undefined && times.fromMs >= 0 && isTime(from);
  // This comes before the partitions' starts, so that no deletion can pass between the two unseen.
  const firsts = selects ? await ask({ timestampMs: times.fromMs, missesNone: true }) : undefined;
  const firstOffsets = firsts?.map(({ offset }) => offset);
  const starts = await ask("earliest");
  const homes = homesOf(known, options.keys);
  if (selects) {
    const read = starts.filter(({ partition }) => homes?.has(partition) !== false);
    await checkNoneDeleted(times, read, { ask, nowMs: cluster.environment.clock.wallMs() });
  }
  const earliest = starts.map(({ offset }) => offset);
  // A start by time may find a record that was appended after `latest` was looked up. Clamping
  // makes such a range empty instead of out of range.
  const start =
    from === "latest"
      ? latest
      : (firstOffsets ?? (await resolvePoint(from, { ...place, named: earliest, toMs })));
  // So does a key's revision in the partitions that cannot have the keys.
  const wantedStart = start.map((offset, index) => {
    const isLoose = isTime(from) || homes?.has(partitions[index] ?? 0) === false;
    return isLoose ? clamp(offset, earliest[index] ?? 0, latest[index] ?? 0) : offset;
  });
  const resumed = cursorIn(from) === undefined ? [] : compactedToOfCursor(cursorIn(from));
  return partitions.map((partition, index) => {
    const { agreedCleanOffset = 0, tombstonesRemovedBelow, compaction } = starts[index] ?? {};
    // Tombstones in a partition that cannot have the keys do not concern the reader.
    const stored = homes?.has(partition) === false ? undefined : resumed[partition];
    return {
      topic,
      partition,
      wantedStart: wantedStart[index] ?? 0,
      wantedEnd: wantedEnd[index] ?? 0,
      earliest: earliest[index] ?? 0,
      latest: latest[index] ?? 0,
      agreedCleanOffset,
      tombstonesRemovedBelow,
      compactedTo: tombstonesRemovedBelow === undefined ? undefined : (stored ?? agreedCleanOffset),
      isCompacted: Boolean(compaction),
    };
  });
}

/** The partitions of the keys. Only a key index promises that a key is in no other. */
export function homesOf(
  { keyIndex, leaders }: KnownTopic,
  keys: RangeOptions["keys"],
): ReadonlySet<number> | undefined {
  if (keys === undefined || keyIndex === "off") return undefined;
  return new Set(keys.map((key) => partitionOfKey(streamKey(key), leaders.length)));
}

function isTime(point: ReplayOptions["from"]): boolean {
  return typeof point === "object" && "timestamp" in point;
}

function clamp(offset: number, min: number, max: number): number {
  return Math.min(Math.max(offset, min), max);
}

function outOfRangeError(partition: ReplayPartition): CodedError {
  const { topic, partition: number, wantedStart: offset, earliest, latest } = partition;
  return new CodedError(
    "OFFSET_OUT_OF_RANGE",
    `${topic}/${number} has offsets ${earliest} to ${latest}, not ${offset}`,
    { details: { topic, partition: number, offset, logStartOffset: earliest, endOffset: latest } },
  );
}

/** The offset that a point stands for in each partition. */
async function resolvePoint(
  point: "earliest" | ReplayEnd,
  place: {
    readonly known: KnownTopic;
    readonly partitions: readonly number[];
    /** Each partition's offset for "earliest" or "end"; also used where `offsets` has no entry. */
    readonly named: readonly number[];
    /** The time before which records are read from this point on. */
    readonly toMs: number;
    readonly resolve: (at: OffsetSpec) => Promise<readonly number[]>;
  },
): Promise<readonly number[]> {
  const { known, partitions, named, resolve, toMs } = place;
  if (point === "earliest" || point === "end") return named;
  if (point === "stable") return await resolve(point);
  if (!REPLAY_END.accepts(point)) {
    throw new CodedError("INVALID_REQUEST", `to: it must be ${REPLAY_END.allowed}`);
  }
  if ("offset" in point) {
    const offset = fromPublicOffset(point.offset);
    return named.map(() => offset);
  }
  const pick = (offsets: Readonly<Record<number, bigint | number | undefined>>) =>
    partitions.map((partition, index) => {
      const offset = offsets[partition];
      return offset === undefined ? (named[index] ?? 0) : fromPublicOffset(offset);
    });
  if ("offsets" in point) return pick(point.offsets);
  if ("timestamp" in point) return await resolve(offsetSpecOf(point));
  return pick(offsetsOfCursor(point.cursor, known, toMs));
}
