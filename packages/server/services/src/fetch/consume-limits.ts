/** Limits of one stream. */
export interface ConsumeSessionLimits {
  /** Soft limit for the batches of one message: a larger batch is sent alone. */
  readonly messageBytes: number;
  /** Soft limit for the batches of one partition in one message. */
  readonly partitionBytes: number;
  readonly subscriptionCount: number;
  /** Largest unused credit of the stream, and of each subscription; more is discarded. */
  readonly creditBytes: number;
  /** Concurrent reads from disk. */
  readonly readCount: number;
}

/** Default limits. */
export const CONSUME_SESSION_LIMITS: ConsumeSessionLimits = {
  messageBytes: 512 * 1024,
  partitionBytes: 512 * 1024,
  // One member may own this many partitions. The connection's memory limit applies as well.
  subscriptionCount: 50_000,
  creditBytes: 64 * 1024 * 1024,
  readCount: 4,
};
