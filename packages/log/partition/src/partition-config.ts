/** Topic settings that partitions apply. */
export interface PartitionConfig {
  /** Largest batch that producers may send, compressed or not. */
  readonly maxMessageBytes: number;
  /** Records older than this are deleted; −1 keeps them. */
  readonly retentionMs: number;
  /** The oldest records are deleted when the partition is larger; −1 keeps them. */
  readonly retentionBytes: number;
  /** Whether records get the leader's time in place of their producer's. */
  readonly hasLogAppendTime: boolean;
}

/**
 * Kafka's defaults, except that records are kept: Stratalog stores events, so deletion must be
 * requested.
 */
export const PARTITION_CONFIG_DEFAULTS: PartitionConfig = {
  maxMessageBytes: 1_048_588,
  retentionMs: -1,
  retentionBytes: -1,
  hasLogAppendTime: false,
};

/** Limits of one replica's memory and waiting times. */
export interface PartitionLimits {
  /**
   * Chooses the error of an overloaded partition. If its proposals have stood still longer than
   * this, a disk or the replicas have stalled; otherwise producers are too fast.
   */
  readonly stalledAfterMs: number;
  /** Producers to remember for the detection of duplicates. The least recently used are evicted. */
  readonly producersMax: number;
  /** A producer that has sent nothing for this time is forgotten. */
  readonly producerExpiryMs: number;
  /** Open transactions, and aborted ones among the stored records, at which no further one opens. */
  readonly openTransactionsMax: number;
  readonly abortedTransactionsMax: number;
  /** Fetches that may wait for new records at one time. */
  readonly fetchWaitersMax: number;
  /** Maximum size of one read's result, except that it always contains one batch. */
  readonly readBytesMax: number;
  /** Maximum time for a quorum to confirm leadership. */
  readonly confirmTimeoutMs: number;
  /** Committed bytes and frames between two snapshots. They bound what a restart replays. */
  readonly snapshotBytes: number;
  readonly snapshotFrames: number;
}

export const PARTITION_LIMITS: PartitionLimits = {
  stalledAfterMs: 3_000,
  producersMax: 10_000,
  producerExpiryMs: 24 * 60 * 60 * 1000,
  openTransactionsMax: 10_000,
  // At 32 bytes each they fill half of the largest snapshot that Raft carries.
  abortedTransactionsMax: 1_000_000,
  fetchWaitersMax: 10_000,
  readBytesMax: 16 * 1024 * 1024,
  confirmTimeoutMs: 5_000,
  snapshotBytes: 64 * 1024 * 1024,
  snapshotFrames: 20_000,
};
