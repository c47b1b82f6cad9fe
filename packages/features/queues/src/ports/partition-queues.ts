import type { EarlierJobs } from "../core/earlier-jobs.ts";
import type {
  AbortedJob,
  CancelOptions,
  CancelOutcome,
  EndedRange,
  FinishingJob,
  JobFilter,
  JobOutcome,
  JobRange,
  JobSelector,
  JobStart,
  JobView,
  LockedRange,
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
   * Calls back when `take` may give a different result: jobs became ready, a queue was changed, or
   * the leadership ended. A `take` within the callback can lock a new job in the replication round
   * of its record. Returns a function that unsubscribes.
   */
  onWork(callback: () => void): () => void;
  /**
   * Settles jobs, and resolves to those that it refused because their holder no longer had them.
   */
  settle(queue: number, settlements: readonly Settlement[]): Promise<readonly RefusedRange[]>;
  /** The jobs that `settle` would make done now, and the leader's term. Renews their locks. */
  finishing(
    queue: number,
    settlements: readonly Settlement[],
  ): { readonly term: number; readonly jobs: readonly FinishingJob[] };
  /**
   * Restarts the locks with their full duration. Resolves to the tokens of those that had ended.
   */
  renew(queue: number, tokens: readonly number[]): Promise<readonly number[]>;
  /** Gives back everything that a worker holds. */
  giveBack(queue: number, worker: string, action: "retry" | "release"): Promise<void>;
  /** The term of the leadership. Undefined unless this replica leads and the queue is open. */
  termOf(queue: number): number | undefined;
  /** The jobs that this or an earlier leader has handed out to a worker. A follower lists none. */
  lockedFor(queue: number, workerId: number): readonly LockedRange[];
  /**
   * Returns the queue's status, which covers every record that was acknowledged before the call.
   */
  describe(queue: number): Promise<QueueStatus>;
  /**
   * The unconfirmed status, for metrics. Undefined unless this replica leads and the queue is open.
   * "alerts" takes longer: it adds `oldestLockMs`, and `oldestMs` leaves out keys at their limit.
   */
  status(queue: number, purpose?: "alerts"): QueueStatus | undefined;
  /** Lists jobs in offset order. Records that the queue has not scanned yet are not listed. */
  peek(queue: number, request: PeekRequest): Promise<PeekedJobs>;
  /** Makes dead jobs wait again, with all their attempts. Resolves with their number. */
  revive(queue: number, selection: JobSelection): Promise<number>;
  /** Removes jobs, but no locked ones. Resolves with their number. */
  purge(queue: number, selection: JobSelection): Promise<number>;
  /** Removes one job, unless a worker has it. "not-found": it is done, or there is no such record. */
  cancel(queue: number, offset: number): Promise<"cancelled" | "locked" | "not-found">;
  /** Like `cancel`, but also for all jobs of a key, and for locked jobs. */
  cancelJobs(queue: number, job: JobSelector, options: CancelOptions): Promise<CancelOutcome>;
  /** Looks up one job, also if its record has not been scanned. A key names its newest job. */
  get(queue: number, job: JobSelector, options: { hasRecord: boolean }): Promise<LookedUpJob>;
  /** Resolves with the jobs that have ended, as soon as there is one or the time is up. */
  wait(queue: number, request: WaitRequest): Promise<WaitAnswer>;
  /** The aborted jobs that are still locked, in the committed state. Any replica answers. */
  abortedJobs(queue: number): readonly AbortedJob[];
  /** Calls back when an abort has committed. Returns a function that unsubscribes. */
  onAbort(callback: () => void): () => void;
  /** Which of some ascending jobs, or of the locked ones, have lost their records. */
  findErased(queue: number, offsets: readonly number[] | "locked"): Promise<ErasedJobs>;
  /** Ends the hold that a worker has put on the queue, if there is one. */
  endHold(queue: number): Promise<void>;
  /**
   * Drops all jobs and locks, and restarts the queue at an offset within the partition. `jobs` are
   * those that it has below that offset.
   */
  reset(queue: number, offset: number, jobs?: EarlierJobs): Promise<void>;
}

export interface ErasedJobs {
  /** The leader has carried out the erasure marks below this offset, and looks at no later job. */
  readonly erasedOffset: number;
  /** A record that retention has deleted counts too, because its key can no longer be known. */
  readonly offsets: readonly number[];
}

export interface TakeRequest {
  /**
   * The name that operators see. It also identifies locks in Kafka's protocol, which has no tokens.
   * At most `WORKER_BYTES_MAX`.
   */
  readonly worker: string;
  /** Is stored for `lockedFor`. */
  readonly workerId?: number | undefined;
  readonly maxJobs: number;
  /** The most bytes of records to return. The first job is returned even if it is larger. */
  readonly maxBytes: number;
  /** Default: the queue's. */
  readonly lockMs?: number | undefined;
  /**
   * A worker that sets this must run suspects alone. Without it, an expired lock is a failed
   * attempt for all of its jobs.
   */
  readonly start?: JobStart | undefined;
  /** How many requests wait, this one included. They share what the queue's limits allow. */
  readonly waitingWorkerCount?: number | undefined;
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
   * The records of exactly these jobs, as batches in offset order. If all of a batch's records are
   * among them, it is the stored batch, in any codec. Otherwise it is uncompressed and has offset
   * gaps, as after compaction. Do not modify the bytes.
   */
  readonly batches: readonly Uint8Array[];
  readonly bytes: number;
}

/** "none": there is no such record, its transaction was aborted, or the key has no job. */
export type LookedUpJob =
  | { readonly type: "none" }
  | {
      readonly type: "finished";
      readonly offset: number;
      readonly outcome?: JobOutcome | undefined;
    }
  | { readonly type: "found"; readonly job: JobView; readonly batch?: Uint8Array | undefined };

export interface WaitRequest {
  /** Ascending and without overlap, with at most `WAIT_JOBS_MAX` jobs. */
  readonly ranges: readonly JobRange[];
  readonly maxWaitMs: number;
  /** A call supersedes the one that waits under the same id. */
  readonly waiter?: string | undefined;
}

export interface WaitAnswer {
  readonly ended: readonly EndedRange[];
  readonly isSuperseded?: boolean | undefined;
}

export interface PeekRequest extends JobFilter {
  readonly maxJobs: number;
  /** The list ends after this many bytes of records. Without it, no records are read. */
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
  /** Counts the jobs without changing them. */
  readonly isDryRun?: boolean | undefined;
}
