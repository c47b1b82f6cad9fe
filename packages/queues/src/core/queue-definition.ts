/** What a partition must know of a queue of its topic. */
export interface QueueDefinition {
  /** From 1. A topic never uses a number again. */
  readonly number: number;
  /** For messages and metrics. */
  readonly name: string;
  /** Where the queue begins in this partition. It counts once, when the leader opens the queue. */
  readonly from: "earliest" | "latest";
  /** One job of a key is out at a time, in the order of the log. It never changes. */
  readonly isOrderedByKey: boolean;
  /** Whether the topic keeps the records that the queue still needs. */
  readonly holdsRecords: boolean;
  /** A paused queue hands out nothing. Jobs in hand can still be renewed and settled. */
  readonly isPaused: boolean;
  readonly lockMs: number;
  /** A job is dead when this many attempts have failed. Runs count them in 14 bits. */
  readonly attempts: number;
  /** The wait after the first failure. It doubles and is jittered, within `backoffMaxMs`. */
  readonly backoffMs: number;
  readonly backoffMaxMs: number;
}

/** The queues of a topic, as of this broker's metadata, which may be behind the partition's log. */
export interface TopicQueues {
  readonly queues: readonly QueueDefinition[];
  /** The number of the topic's next queue. A lower one that `queues` lacks has been deleted. */
  readonly nextNumber: number;
  /** Records that every holding queue has done are deleted. */
  readonly removesDone: boolean;
  /** Bytes of a partition that may stay only for a queue before producers are refused; −1: any. */
  readonly holdMaxBytes: number;
}
