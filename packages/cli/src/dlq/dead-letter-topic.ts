import { CodedError, redriveGroupOf, type Stratalog } from "@stratalog/client";

/** The records of a dead-letter topic and the progress of its redrive. */
export interface DeadLetterTopic {
  readonly topic: string;
  readonly partitions: readonly DeadLetterPartition[];
}

/** One partition of a dead-letter topic. */
interface DeadLetterPartition {
  readonly partition: number;
  readonly start: bigint;
  /** Offset of the first record that was not redriven. */
  readonly next: bigint;
  readonly end: bigint;
}

/** Describes a dead-letter topic. Errors: UNKNOWN_TOPIC_OR_PARTITION. */
export async function describeDeadLetters(
  client: Stratalog,
  topic: string,
  signal: AbortSignal,
): Promise<DeadLetterTopic> {
  const admin = client.admin();
  const starts = await admin.listOffsets({ topic, at: "earliest" }, { signal });
  const ends = await admin.listOffsets({ topic, at: "latest" }, { signal });
  const redriven = await redrivenOffsets(client, topic, signal);
  const partitions = starts.map(({ partition, offset: start }) => {
    const end = ends.find((each) => each.partition === partition)?.offset ?? start;
    const committed = redriven.get(partition) ?? start;
    return { partition, start, end, next: committed < start ? start : committed };
  });
  return { topic, partitions };
}

/** Number of records that were not redriven. */
export function waitingCount({ partitions }: DeadLetterTopic): bigint {
  return partitions.reduce((sum, { next, end }) => sum + (end > next ? end - next : 0n), 0n);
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
