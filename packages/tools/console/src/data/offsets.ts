import { mayLackTimes } from "@stratalog/base";
import type { TopicPartition } from "@stratalog/client";
import type { OffsetAnswer } from "@stratalog/protocol";
import { partitionLabel } from "../core/cluster-overview.ts";
import { answered, callApi } from "./api.ts";

/** The contract's limit for the topics or queries of one call. */
const ITEMS_MAX = 1_000;
/** A leader without a majority cannot confirm its end, and must not hold up the others. */
const TIMEOUT_MS = 3_000;

/** A partition and the broker that was last known to lead it. */
export interface PlaceWithLeader extends TopicPartition {
  readonly leaderId?: number | undefined;
}

/** Gives the offset of a partition; undefined when its leader did not respond. */
export type FoundOffsets = (place: TopicPartition) => number | undefined;

function chunksOf<T>(items: readonly T[]): readonly (readonly T[])[] {
  const length = Math.ceil(items.length / ITEMS_MAX);
  return Array.from({ length }, (_, index) =>
    items.slice(index * ITEMS_MAX, (index + 1) * ITEMS_MAX),
  );
}

/** All partitions of those topics that exist. */
export async function placesOf(
  names: readonly string[],
): Promise<readonly (PlaceWithLeader & { readonly topicId: string })[]> {
  const calls = chunksOf([...new Set(names)]).map((topics) => callApi("getMetadata", { topics }));
  return (await Promise.all(calls))
    .flatMap(({ topics }) => topics)
    .flatMap(({ name, topicId, partitions }) =>
      partitions.map(({ partition, leaderId }) => ({ topic: name, topicId, partition, leaderId })),
    );
}

type OffsetAt =
  "earliest" | "latest" | { readonly timestampMs: number; readonly missesNone?: boolean };

/** Asks each leader for one offset of its partitions. Leaves out those without an answer. */
export async function offsetAnswers(
  places: readonly PlaceWithLeader[],
  at: OffsetAt,
): Promise<readonly OffsetAnswer[]> {
  const target = typeof at === "string" ? { [at]: {} } : at;
  const calls = [...new Set(places.map(({ leaderId }) => leaderId))].flatMap((broker) => {
    const own = places.filter(({ leaderId }) => leaderId === broker);
    return chunksOf(own.map(({ topic, partition }) => ({ topic, partition, ...target }))).map(
      (queries) => callApi("listOffsets", { queries }, { broker, timeoutMs: TIMEOUT_MS }),
    );
  });
  return (await answered(calls))
    .flatMap(({ answers }) => answers)
    .filter(({ offset }) => offset >= 0);
}

/** One offset of each partition. "stable" is the end for readers: the oldest open transaction. */
export async function lookUpOffsets(
  places: readonly PlaceWithLeader[],
  at: OffsetAt | "stable",
): Promise<FoundOffsets> {
  const found = await offsetAnswers(places, at === "stable" ? "latest" : at);
  const offsetOf = ({ offset, stableOffset }: OffsetAnswer): number =>
    at === "stable" ? (stableOffset ?? offset) : offset;
  const offsets = new Map(found.map((answer) => [partitionLabel(answer), offsetOf(answer)]));
  return (place) => offsets.get(partitionLabel(place));
}

/** The numbers of one topic's partitions that may have deleted records of a time or a later one. */
export async function partitionsLacking(
  places: readonly PlaceWithLeader[],
  fromMs: number,
  nowMs: number,
): Promise<readonly number[]> {
  const cut = (await offsetAnswers(places, "earliest")).filter(({ offset }) => offset > 0);
  const isKnown = cut.every(({ knowsDeletedTimes }) => knowsDeletedTimes);
  const firsts = isKnown ? [] : await offsetAnswers(places, { timestampMs: 0 });
  const firstTimes = new Map(firsts.map(({ partition, timestampMs }) => [partition, timestampMs]));
  const times = { fromMs, toMs: Infinity };
  return cut
    .filter((start) =>
      mayLackTimes(start, times, { firstMs: firstTimes.get(start.partition), nowMs }),
    )
    .map(({ partition }) => partition);
}

/** The first offsets of partitions, and their ends for readers. */
export function lookUpBounds(
  places: readonly PlaceWithLeader[],
): Promise<[FoundOffsets, FoundOffsets]> {
  return Promise.all([lookUpOffsets(places, "earliest"), lookUpOffsets(places, "stable")]);
}
