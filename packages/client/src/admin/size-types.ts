import type { AdminCallOptions } from "./admin-types.ts";

/** Options of `describeTopicSizes`. */
export interface TopicSizesOptions extends AdminCallOptions {
  /** Measures only the topics whose names start with this text. */
  readonly prefix?: string;
  /** Includes the cluster's internal topics. Default false. */
  readonly includeInternal?: boolean | undefined;
}

/** The result of `describeTopicSizes`. */
export interface TopicSizes {
  /** The topics that the user may describe, sorted by name. */
  readonly topics: readonly TopicSize[];
  /** The brokers that did not respond, with the reason. */
  readonly silentBrokers: readonly { readonly brokerId: number; readonly reason: string }[];
  /** True if the user's permissions do not cover every topic name that was asked for. */
  readonly hasHiddenTopics?: true;
}

/**
 * The size of a topic's logs on the brokers. Indexes do not count, and neither do records that only
 * the object store has. A *plain* size counts compressed segments as they were before compression.
 */
export interface TopicSize {
  /** The name of the topic. */
  readonly name: string;
  /** The id of the topic. */
  readonly topicId: string;
  /** The plain size of one copy of the topic, which is the sum of each partition's largest replica. */
  readonly sizeBytes: number;
  /** The plain size of all its replicas together. */
  readonly replicatedSizeBytes: number;
  /** The space that all its replicas take on the brokers' disks. */
  readonly storedBytes: number;
  /** The plain size of the closed segments that wait for compression, in all its replicas. */
  readonly compressionBacklogBytes: number;
  /** The sizes on each broker that reported a replica, sorted by broker id. */
  readonly brokers: readonly TopicSizeOnBroker[];
  /**
   * False if a replica was not measured, because its broker is silent or could not open it. The
   * sizes are then lower bounds.
   */
  readonly isComplete: boolean;
}

/** The size of a topic's replicas on one broker. */
export interface TopicSizeOnBroker {
  /** The id of the broker. */
  readonly brokerId: number;
  /** Their plain size. */
  readonly sizeBytes: number;
  /** The space that they take on its disk. */
  readonly storedBytes: number;
  /** The plain size of their closed segments that wait for compression. */
  readonly compressionBacklogBytes: number;
  /** True if it cannot compress one of them at present. */
  readonly isCompressionPaused?: true;
  /** The cause of that pause, such as "a segment is damaged". */
  readonly compressionPauseReason?: string;
}
