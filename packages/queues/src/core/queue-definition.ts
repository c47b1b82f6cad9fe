/** What a partition must know of a queue of its topic. */
export interface QueueDefinition {
  /** Numbers start at 1, and a topic never reuses one. */
  readonly number: number;
  /** For messages and metrics. */
  readonly name: string;
  /** Tells the queue from others of its name, in statistics. */
  readonly queueId?: string;
  /** Where the queue begins in this partition. It is used only once, when the queue is opened. */
  readonly from: "earliest" | "latest";
  /** Hands out one job per key at a time, in the order of the log. This setting never changes. */
  readonly isOrderedByKey: boolean;
  /** Whether the topic keeps the records that the queue still needs. */
  readonly holdsRecords: boolean;
  /** A paused queue hands out nothing. Locked jobs can still be renewed and settled. */
  readonly isPaused: boolean;
  readonly lockMs: number;
  /** A job is dead when this many attempts have failed. Runs count them in 14 bits. */
  readonly attempts: number;
  /** The wait after the first failure. It doubles and is jittered, within `backoffMaxMs`. */
  readonly backoffMs: number;
  readonly backoffMaxMs: number;
  /** A new job replaces the one that waits with the same key. This setting never changes. */
  readonly isUniqueByKey?: boolean | undefined;
  /** At most `max` jobs are handed out in any `perMs` milliseconds, retries included. */
  readonly rate?: { readonly max: number; readonly perMs: number } | undefined;
  /** At most this many jobs are locked at a time. */
  readonly maxRunning?: number | undefined;
  /** A job is removed when it has been dead for this long. Without it, dead jobs stay. */
  readonly keepDeadMs?: number | undefined;
}

/** The queues of a topic, as of this broker's metadata, which may be behind the partition's log. */
export interface TopicQueues {
  readonly queues: readonly QueueDefinition[];
  /** The number of the topic's next queue. A lower one that `queues` lacks has been deleted. */
  readonly nextNumber: number;
  /** Records that every holding queue has done are deleted. */
  readonly removesDone: boolean;
  /** Producers are refused when a queue keeps more bytes than this from deletion. −1: no limit. */
  readonly holdMaxBytes: number;
}
