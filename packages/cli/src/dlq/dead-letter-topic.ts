import { CodedError, type PartitionEnds, type Stratalog } from "@stratalog/client";
import { redriveGroupOf } from "@stratalog/client/internal";

/** The records of a dead-letter topic and the progress of its redrive. */
export interface DeadLetterTopic {
  readonly topic: string;
  readonly partitions: readonly DeadLetterPartition[];
}

/** One partition of a dead-letter topic. */
interface DeadLetterPartition extends Pick<PartitionEnds, "topic" | "partition" | "heldBy"> {
  readonly start: bigint;
  /** Offset of the first record that was not redriven. */
  readonly next: bigint;
  /** Offset after the last committed record that can be read without waiting. */
  readonly end: bigint;
  readonly recordCount: bigint;
  /** Records from `next` on. */
  readonly waitingCount: bigint;
}

/** Describes a dead-letter topic. Errors: UNKNOWN_TOPIC_OR_PARTITION. */
export async function describeDeadLetters(
  client: Stratalog,
  topic: string,
  signal: AbortSignal,
): Promise<DeadLetterTopic> {
  const admin = client.admin();
  const starts = await admin.listOffsets({ topic, at: "earliest" }, { signal });
  const firsts = new Map(starts.map(({ partition, offset }) => [partition, offset]));
  const ends = await admin.describeEnds(topic, { signal });
  const redriven = await redrivenOffsets(client, topic, signal);
  const partitions = ends.map(async ({ partition, stableOffset: end, heldBy, hasAborted }) => {
    const start = firsts.get(partition) ?? end;
    const committed = redriven.get(partition) ?? start;
    const next = committed < start ? start : committed;
    const counts = { recordCount: end - start, waitingCount: end > next ? end - next : 0n };
    const byOffsets = { topic, partition, heldBy, start, next, end, ...counts };
    const hasHoles = hasAborted || (await endsInHole(client, byOffsets, signal));
    return hasHoles ? await recounted(client, byOffsets, signal) : byOffsets;
  });
  return { topic, partitions: await Promise.all(partitions) };
}

/** An imported topic may end in offsets that never had a record here. */
async function endsInHole(
  client: Stratalog,
  { topic, partition, next, end }: DeadLetterPartition,
  signal: AbortSignal,
): Promise<boolean> {
  if (next >= end) return false;
  const last = { partitions: [partition], from: { offset: end - 1n }, to: { offset: end } };
  try {
    for await (const _letter of client.replay({ topic, ...last, signal })) return false;
    return true;
  } catch (error) {
    // A list needs only the right to describe.
    if (CodedError.is(error) && error.code === "ACCESS_DENIED") return false;
    throw error;
  }
}

/** Aborted letters take offsets too, and no redrive reaches an end that lies behind them. */
async function recounted(
  client: Stratalog,
  byOffsets: DeadLetterPartition,
  signal: AbortSignal,
): Promise<DeadLetterPartition> {
  const { topic, partition, start, next } = byOffsets;
  const range = { partitions: [partition], to: { offset: byOffsets.end } };
  const found = { end: start, recordCount: 0n, waitingCount: 0n };
  for await (const { offset } of client.replay({ topic, ...range, signal })) {
    found.end = offset + 1n;
    found.recordCount++;
    if (offset >= next) found.waitingCount++;
  }
  return { ...byOffsets, ...found, next: next < found.end ? next : found.end };
}

/** Number of records that were not redriven. */
export function waitingCount({ partitions }: DeadLetterTopic): bigint {
  return partitions.reduce((sum, partition) => sum + partition.waitingCount, 0n);
}

/** Progress of the redrive by partition; empty before the first one. */
export async function redrivenOffsets(
  client: Stratalog,
  topic: string,
  signal: AbortSignal,
): Promise<ReadonlyMap<number, bigint>> {
  try {
    const group = await client.admin().describeGroup(redriveGroupOf(topic), { signal });
    const own = group.offsets.filter((each) => each.topic === topic);
    return new Map(own.map(({ partition, offset }) => [partition, offset]));
  } catch (error) {
    if (CodedError.is(error) && error.code === "GROUP_NOT_FOUND") return new Map();
    throw error;
  }
}
