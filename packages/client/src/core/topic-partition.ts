/** Identifies one partition of a topic. */
export interface TopicPartition {
  /** The name of the topic. */
  readonly topic: string;
  /** The number of the partition, counted from 0. */
  readonly partition: number;
}

/** "topic/partition", for messages and as a map key. Names of topics have no slash. */
export function partitionName({ topic, partition }: TopicPartition): string {
  return `${topic}/${partition}`;
}

/** Converts the wire's grouping by topic into single partitions. */
export function ungroup(
  groups: readonly { readonly topic: string; readonly partitions: readonly number[] }[],
): readonly TopicPartition[] {
  return groups.flatMap(({ topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  );
}

/** Groups single partitions by topic, as the wire does. */
export function groupByTopic(
  partitions: readonly TopicPartition[],
): readonly { readonly topic: string; readonly partitions: readonly number[] }[] {
  const byTopic = Map.groupBy(partitions, ({ topic }) => topic);
  return Array.from(byTopic, ([topic, own]) => ({
    topic,
    partitions: own.map(({ partition }) => partition),
  }));
}

/** The partitions of `from` that are not in `other`. */
export function without<T extends TopicPartition>(
  from: readonly T[],
  other: readonly TopicPartition[],
): readonly T[] {
  const keys = new Set(other.map(partitionName));
  return from.filter((each) => !keys.has(partitionName(each)));
}
