import type {
  JobFilter,
  JobStart,
  JobView,
  QueueStatus,
  RefusedRange,
  Settlement,
  TakenRange,
} from "../core/job.ts";

/**
 * The queues of one partition, by their numbers. Only the leader serves them, and it answers once a
 * majority has the change, or has confirmed that it leads.
 *
 * Every failure is a `CodedError`: NOT_LEADER; LEADER_NOT_AVAILABLE while a new leader or a new
 * queue is not ready; QUEUE_NOT_FOUND for a deleted queue; OUTCOME_UNKNOWN or REQUEST_TIMED_OUT
 * when the change may still commit. Every call can be sent again.
 */
export interface PartitionQueues {
  /**
   * Locks jobs for a worker. Returns undefined at once when none is ready, and throws at once when
   * this replica cannot serve. The promise resolves after the lock has committed, with undefined if
   * the jobs were gone by then. One call may get fewer jobs than are ready, so ask again.
   */
  take(queue: number, request: TakeRequest): Promise<TakenJobs | undefined> | undefined;
  /**
   * Calls back at the end of a turn in which `take` may have something new to say: jobs became
   * ready, a queue was changed, or leadership ended. Returns a function that unsubscribes.
   */
  onWork(callback: () => void): () => void;
  /** Resolves with the jobs that were not the holder's. All others are settled. */
  settle(queue: number, settlements: readonly Settlement[]): Promise<readonly RefusedRange[]>;
  /** Lets locks last their whole time again. Resolves with the tokens of those that have ended. */
  renew(queue: number, tokens: readonly number[]): Promise<readonly number[]>;
  /** Gives back everything that a worker holds. */
  giveBack(queue: number, worker: string, action: "retry" | "release"): Promise<void>;
  /** Includes every record that was acknowledged before the call. */
  describe(queue: number): Promise<QueueStatus>;
  /** For gauges: what this replica believes. Undefined unless it leads and has opened the queue. */
  status(queue: number): QueueStatus | undefined;
  /** Lists jobs by offset, among the records that the queue has looked at. */
  peek(queue: number, request: PeekRequest): Promise<PeekedJobs>;
  /** Makes dead jobs wait again, with all their attempts. Resolves with their number. */
  revive(queue: number, selection: JobSelection): Promise<number>;
  /** Removes jobs, but no locked ones. Resolves with their number. */
  purge(queue: number, selection: JobSelection): Promise<number>;
  /** Removes one job, unless a worker has it. "not-found": it is done, or there is no such record. */
  cancel(queue: number, offset: number): Promise<"cancelled" | "locked" | "not-found">;
  /** Forgets all jobs and locks, and begins again at an offset within the partition's bounds. */
  reset(queue: number, offset: number): Promise<void>;
}

export interface TakeRequest {
  /** Shown to people, and the holder of locks without a token. At most `WORKER_BYTES_MAX`. */
  readonly worker: string;
  readonly maxJobs: number;
  /** Bytes of records. The first job comes whatever its size. */
  readonly maxBytes: number;
  /** Default: the queue's. */
  readonly lockMs?: number | undefined;
  /**
   * A worker that gives it also runs suspects alone. Without it, and below feature level 4, every
   * job of an expired lock has failed an attempt.
   */
  readonly start?: JobStart | undefined;
}

/** Jobs under one lock. */
export interface TakenJobs {
  /** Larger than that of every earlier lock in the partition: a fencing token. */
  readonly token: number;
  /** The lock lasts at least this long from the call of `take`, whichever replica leads. */
  readonly lockMs: number;
  /** The most urgent first. */
  readonly jobs: readonly TakenRange[];
  /**
   * Batches by offset with the records of these jobs and no others. A batch whose records are all
   * among them is the stored one, in any codec. Any other is uncompressed and sparse, as after
   * compaction. The bytes must not be changed.
   */
  readonly batches: readonly Uint8Array[];
  readonly bytes: number;
}

export interface PeekRequest extends JobFilter {
  readonly maxJobs: number;
  /** Bytes of records, after which the list ends. Without it no record is read. */
  readonly maxBytes?: number | undefined;
}

export interface PeekedJobs {
  readonly jobs: readonly JobView[];
  /** As in `TakenJobs`. */
  readonly batches: readonly Uint8Array[];
  /** The `fromOffset` of the next page; undefined after the last one. */
  readonly nextOffset: number | undefined;
}

/** The jobs of a filter, lowest offset first. */
export interface JobSelection extends JobFilter {
  /** Default: all. */
  readonly maxJobs?: number | undefined;
  /** Only counts. */
  readonly isDryRun?: boolean | undefined;
}
