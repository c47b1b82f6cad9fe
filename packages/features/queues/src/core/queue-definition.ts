import type { StoredQueueSettings } from "@stratalog/base";

/** What a partition must know of a queue of its topic. */
export interface QueueDefinition extends StoredQueueSettings {
  /** Numbers start at 1, and a topic never reuses one. */
  readonly number: number;
  /** For messages and metrics. */
  readonly name: string;
  /** Tells the queue from others of its name, in statistics. */
  readonly queueId?: string;
  /** Where the queue begins in this partition. It is used only once, when the queue is opened. */
  readonly from: "earliest" | "latest";
  /** A paused queue hands out nothing. Locked jobs can still be renewed and settled. */
  readonly isPaused: boolean;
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
  /** Whether records can be erased, so that the codes of their jobs' errors must not linger. */
  readonly hasErasure?: boolean;
}
