import type { PartitionEnds, PartitionOffset, Stratalog } from "@stratalog/client";
import type { ReadPosition } from "./topic-position.ts";

/** Who reads a topic, and how. */
export interface TopicReading {
  readonly topic: string;
  /** Default: the reader gets committed records, and its end is the stable offset. */
  readonly uncommitted?: boolean | undefined;
  readonly signal: AbortSignal;
}

/** Most records that one step of a search backwards holds. */
const STEP_RECORDS_MAX = 20_000;

/**
 * Where a position lies in each partition of a topic, at this moment. An offset outside of a
 * partition is clamped to its start or end, because partitions have different ranges.
 */
export async function offsetsAt(
  client: Pick<Stratalog, "admin" | "replay">,
  start: ReadPosition,
  reading: TopicReading,
): Promise<readonly PartitionOffset[]> {
  const { topic, uncommitted = false, signal } = reading;
  if (start.kind === "cursor") {
    const replay = client.replay({ topic, from: { cursor: start.cursor }, signal });
    await replay.start();
    return replay.progress.partitions.map(({ partition, start: offset }) => ({
      topic,
      partition,
      offset,
    }));
  }
  const admin = client.admin();
  if (start.kind === "time") {
    return await admin.listOffsets(
      { topic, at: { timestamp: new Date(start.timestampMs) } },
      { signal },
    );
  }
  const starts = await admin.listOffsets({ topic, at: "earliest" }, { signal });
  if (start.kind === "earliest") return starts;
  const first = new Map(starts.map(({ partition, offset }) => [partition, offset]));
  const offsetIn = async (ends: PartitionEnds): Promise<bigint> => {
    const least = first.get(ends.partition) ?? 0n;
    if (start.kind === "offset") return clamp(start.offset, least, ends.endOffset);
    const end = uncommitted ? ends.endOffset : ends.stableOffset;
    if (start.kind === "latest") return end;
    const place = { topic, partition: ends.partition, uncommitted, signal };
    return await startOfLast(client, place, { least, end, count: start.count });
  };
  const found = (await admin.describeEnds(topic, { signal })).map(async (ends) => {
    return { topic, partition: ends.partition, offset: await offsetIn(ends) };
  });
  return await Promise.all(found);
}

/**
 * Aborts, compaction and imports leave offsets without a record, so the last records are found by
 * reading backwards. Steps double, since a hole may have billions of offsets.
 */
async function startOfLast(
  client: Pick<Stratalog, "replay">,
  place: { topic: string; partition: number; uncommitted: boolean; signal: AbortSignal },
  search: { least: bigint; end: bigint; count: bigint },
): Promise<bigint> {
  const { partition, ...reading } = place;
  let { end } = search;
  let missing = Number(search.count);
  let stepOffsets = BigInt(Math.min(missing, STEP_RECORDS_MAX));
  while (missing > 0 && end > search.least) {
    const from = clamp(end - stepOffsets, search.least, end);
    const range = { partitions: [partition], from: { offset: from }, to: { offset: end } };
    const offsets: bigint[] = [];
    for await (const { offset } of client.replay({ ...reading, ...range })) {
      if (offsets.push(offset) > STEP_RECORDS_MAX) break;
    }
    if (offsets.length > STEP_RECORDS_MAX) {
      stepOffsets = (end - from) / 2n;
      continue;
    }
    const found = offsets.at(-missing);
    if (found !== undefined) return found;
    missing -= offsets.length;
    end = from;
    if (offsets.length <= STEP_RECORDS_MAX / 2) stepOffsets *= 2n;
  }
  return end;
}

function clamp(offset: bigint, least: bigint, most: bigint): bigint {
  if (offset > most) return most;
  return offset > least ? offset : least;
}
