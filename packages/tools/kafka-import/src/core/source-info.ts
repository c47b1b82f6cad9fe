/** A topic of the source. */
export interface SourceTopic {
  readonly name: string;
  /** All zeros before Kafka 2.8. */
  readonly topicId: string;
  readonly isInternal: boolean;
  /** By number. */
  readonly partitions: readonly SourcePartition[];
}

/** A partition of the source, and who leads it. */
export interface SourcePartition {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
  /** −1 while it has no leader. */
  readonly leaderId: number;
  readonly leaderEpoch: number;
}

/** What the source's metadata said at one time. */
export interface SourceView {
  readonly clusterId: string;
  readonly brokerIds: readonly number[];
  readonly topics: ReadonlyMap<string, SourceTopic>;
}

/** The offsets of a partition of the source. */
export interface SourceRange {
  readonly startOffset: number;
  /** Where the oldest open transaction begins; without one, the end. */
  readonly stableOffset: number;
  readonly endOffset: number;
}

/** The effective value of one topic setting. */
export interface SourceSetting {
  readonly name: string;
  readonly value: string;
  readonly origin: "topic" | "broker" | "default";
}

/** A group of the source, with its offsets in the chosen topics. */
export interface SourceGroup {
  readonly groupId: string;
  readonly hasMembers: boolean;
  readonly offsets: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly offset: number;
    readonly metadata: string;
  }[];
}

/** A queue of the source. Kafka calls it a share group. */
export interface SourceQueue {
  readonly name: string;
  /** Undefined if the source does not report it. */
  readonly topic: string | undefined;
  /**
   * The number of jobs that are not finished, or at most that for a source which reports only where
   * they begin. Undefined if the source reports neither.
   */
  readonly unfinishedCount: number | undefined;
  /** Whether the operator leaves it behind. */
  readonly isExcluded: boolean;
}

/** Whether the source is a Stratalog cluster. The ids of Kafka's clusters have another form. */
export function isStratalog({ clusterId }: Pick<SourceView, "clusterId">): boolean {
  return /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/.test(clusterId);
}

/** A partition in messages and as a key: "orders/3". */
export function labelOf(place: Pick<SourcePartition, "topic" | "partition">): string {
  return `${place.topic}/${place.partition}`;
}
