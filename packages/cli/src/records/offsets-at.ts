import type { PartitionEnds, PartitionOffset, Stratalog } from "@stratalog/client";
import type { TopicPosition } from "./topic-position.ts";

/** Who reads a topic, and how. */
export interface TopicReading {
  readonly topic: string;
  /** Default: the reader gets committed records, and its end is the stable offset. */
  readonly uncommitted?: boolean | undefined;
  readonly signal: AbortSignal;
}

/** Offsets that one step of a search backwards reads. */
const SEARCH_OFFSETS = 10_000n;

/**
 * Where a position lies in each partition of a topic, at this moment. An offset outside of a
 * partition is clamped to its start or end, because partitions have different ranges.
 */
export async function offsetsAt(
  client: Pick<Stratalog, "admin" | "replay">,
  start: TopicPosition,
  reading: TopicReading,
): Promise<readonly PartitionOffset[]> {
  const { topic, uncommitted = false, signal } = reading;
  const admin = client.admin();
  if (start.kind === "time") {
    return await admin.listOffsets({ topic, at: { timestamp: start.timestampMs } }, { signal });
  }
  const starts = await admin.listOffsets({ topic, at: "earliest" }, { signal });
  if (start.kind === "earliest") return starts;
  const first = new Map(starts.map(({ partition, offset }) => [partition, offset]));
  const offsetIn = async (ends: PartitionEnds): Promise<bigint> => {
    const least = first.get(ends.partition) ?? 0n;
    if (start.kind === "offset") return clamp(start.offset, least, ends.endOffset);
    const end = uncommitted ? ends.endOffset : ends.stableOffset;
    if (start.kind === "latest") return end;
    if (uncommitted || !ends.hasAborted) return clamp(end - start.count, least, end);
    return await startOfLast(client, { ...ends, least, count: start.count, signal });
  };
  const found = (await admin.describeEnds(topic, { signal })).map(async (ends) => {
    return { topic, partition: ends.partition, offset: await offsetIn(ends) };
  });
  return await Promise.all(found);
}

/** Aborted records take offsets too, so the last committed ones are found by reading backwards. */
async function startOfLast(
  client: Pick<Stratalog, "replay">,
  search: PartitionEnds & { least: bigint; count: bigint; signal: AbortSignal },
): Promise<bigint> {
  const { topic, partition, least, signal } = search;
  let missing = Number(search.count);
  let end = search.stableOffset;
  while (missing > 0 && end > least) {
    const from = clamp(end - SEARCH_OFFSETS, least, end);
    const range = { partitions: [partition], from: { offset: from }, to: { offset: end } };
    const offsets: bigint[] = [];
    for await (const { offset } of client.replay({ topic, ...range, signal })) offsets.push(offset);
    const found = offsets.at(-missing);
    if (found !== undefined) return found;
    missing -= offsets.length;
    end = from;
  }
  return end;
}

function clamp(offset: bigint, least: bigint, most: bigint): bigint {
  if (offset > most) return most;
  return offset > least ? offset : least;
}
