import {
  CodedError,
  type ConsumedRecord,
  type PartitionEnds,
  type Stratalog,
} from "@stratalog/client";
import {
  isSentBack,
  offsetsLeft,
  type RedriveProgress,
  readProgress,
  redriveGroupOf,
} from "@stratalog/client/internal";

/** The records of a dead-letter topic and the progress of its redrive. */
export interface DeadLetterTopic {
  readonly topic: string;
  readonly partitions: readonly DeadLetterPartition[];
}

/** One partition of a dead-letter topic. */
interface DeadLetterPartition extends Pick<PartitionEnds, "topic" | "partition" | "heldBy"> {
  readonly start: number;
  /** Offset after the last committed record that can be read without waiting. */
  readonly end: number;
  readonly progress: RedriveProgress;
  readonly recordCount: number;
  /** Records that were not sent back. */
  readonly waitingCount: number;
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
  const committed = await committedOffsets(client, topic, signal);
  const partitions = ends.map(async ({ partition, stableOffset, heldBy, hasAborted }) => {
    const [start, end] = [Number(firsts.get(partition) ?? stableOffset), Number(stableOffset)];
    const stored = committed.find((each) => each.partition === partition);
    const progress = readProgress(stored && { ...stored, offset: Number(stored.offset) }, start);
    const counts = { recordCount: end - start, waitingCount: offsetsLeft(progress, end) };
    const byOffsets = { topic, partition, heldBy, start, end, progress, ...counts };
    const hasHoles = hasAborted || (await endsInHole(client, byOffsets, signal));
    return hasHoles ? await recounted(client, byOffsets, signal) : byOffsets;
  });
  return { topic, partitions: await Promise.all(partitions) };
}

/** An imported topic may end in offsets that never had a record here. */
async function endsInHole(
  client: Stratalog,
  { topic, partition, progress, end }: DeadLetterPartition,
  signal: AbortSignal,
): Promise<boolean> {
  if (progress.next >= end) return false;
  const last = { partitions: [partition], from: { offset: end - 1 }, to: { offset: end } };
  try {
    for await (const _letter of client.replay({ topic, ...last, signal })) return false;
    return true;
  } catch (error) {
    // A list needs only the right to describe.
    if (CodedError.is(error) && error.code === "ACCESS_DENIED") return false;
    throw error;
  }
}

/** Aborted letters take offsets too. */
async function recounted(
  client: Stratalog,
  byOffsets: DeadLetterPartition,
  signal: AbortSignal,
): Promise<DeadLetterPartition> {
  const { topic, partition, start, progress } = byOffsets;
  const range = { partitions: [partition], to: { offset: byOffsets.end } };
  const found = { end: start, recordCount: 0, waitingCount: 0 };
  for await (const { offset } of client.replay({ topic, ...range, signal })) {
    found.end = Number(offset) + 1;
    found.recordCount++;
    if (!isSentBack(progress, Number(offset))) found.waitingCount++;
  }
  return { ...byOffsets, ...found };
}

/** Number of records that were not sent back. */
export function waitingCount({ partitions }: DeadLetterTopic): number {
  return partitions.reduce((sum, partition) => sum + partition.waitingCount, 0);
}

/** Reads the records that were not sent back, or with `isAll` every one. */
export async function* readLetters(
  client: Stratalog,
  { topic, partitions }: DeadLetterTopic,
  { isAll = false, signal }: { readonly isAll?: boolean | undefined; readonly signal: AbortSignal },
): AsyncGenerator<ConsumedRecord> {
  const offsetsBy = (offsetOf: (partition: DeadLetterPartition) => number) => ({
    offsets: Object.fromEntries(partitions.map((each) => [each.partition, offsetOf(each)])),
  });
  const from = offsetsBy(({ start, end, progress }) =>
    isAll ? start : Math.min(progress.next, end),
  );
  const to = offsetsBy(({ end }) => end);
  const progressOf = new Map(partitions.map(({ partition, progress }) => [partition, progress]));
  for await (const record of client.replay({ topic, from, to, signal })) {
    const progress = progressOf.get(record.partition);
    if (isAll || progress === undefined || !isSentBack(progress, Number(record.offset)))
      yield record;
  }
}

/** The offsets that the group of the redrive has in the topic; none before the first redrive. */
async function committedOffsets(client: Stratalog, topic: string, signal: AbortSignal) {
  try {
    const group = await client.admin().describeGroup(redriveGroupOf(topic), { signal });
    return group.offsets.filter((each) => each.topic === topic);
  } catch (error) {
    if (CodedError.is(error) && error.code === "GROUP_NOT_FOUND") return [];
    throw error;
  }
}
