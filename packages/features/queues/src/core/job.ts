/**
 * The states of a job that is not done:
 * - waiting: ready for a worker.
 * - delayed: not due yet.
 * - locked: held by a worker.
 * - retrying: backing off after a failed attempt.
 * - dead: a dead letter, until an operator revives or removes it.
 */
export const JOB_STATES = ["waiting", "delayed", "locked", "retrying", "dead"] as const;
export type JobState = (typeof JOB_STATES)[number];

/** Jobs at consecutive offsets. */
export interface JobRange {
  readonly offset: number;
  readonly count: number;
}

/** Why an attempt failed. Longer strings are cut to `CODE_BYTES_MAX` and `MESSAGE_BYTES_MAX`. */
export interface JobFailure {
  /**
   * Used in filters, and may be empty. The queue itself sets LOCK_EXPIRED, INVALID_HEADER and
   * UNREADABLE.
   */
  readonly code: string;
  readonly message: string;
}

/** A job's own retry settings. The queue's apply where one is absent. */
export interface JobRetry {
  readonly attempts?: number;
  readonly backoffMs?: number;
}

/** Jobs that were handed to a worker. */
export interface TakenRange extends JobRange, Pick<JobRetry, "attempts"> {
  /** The attempt's number, from 1. A release does not count as an attempt. */
  readonly attempt: number;
  readonly priority: number;
  /** The jobs may crash their worker, which should run each alone and send `begin` first. */
  readonly isSuspect?: boolean;
}

/**
 * When a worker starts the jobs that it takes. With "at-once" it has a free slot for each. With
 * "ahead" it prefetches, so the jobs may wait in the worker. This decides which jobs lose an
 * attempt when the lock expires.
 */
export type JobStart = "at-once" | "ahead";
/** A lock's start is stored as its index in this list. */
export const STORED_STARTS = [undefined, "at-once", "ahead"] as const;

/** Jobs under the lock with this token. */
export interface LockedRange extends JobRange {
  readonly token: number;
}

/** Identifies a lock by its token, or by its worker for Kafka's protocol, which has no tokens. */
export type LockHolder = { readonly token: number } | { readonly worker: string };

/** What a worker reports about jobs that it holds. */
export interface Settlement extends JobRange {
  readonly holder: LockHolder;
  /**
   * - done: the jobs are never handed out again.
   * - retry: the attempt has failed. After the last attempt the jobs are dead.
   * - fail: the jobs are dead at once.
   * - release: the jobs are returned, and the attempt does not count.
   * - renew: extends the lock, for all of its jobs.
   * - begin: the worker is about to run a suspect job alone.
   * - progress: stores `progress` on the leader. The jobs stay locked.
   */
  readonly action: "done" | "retry" | "fail" | "release" | "renew" | "begin" | "progress";
  /** JSON text of at most `PROGRESS_BYTES_MAX`. */
  readonly progress?: string | undefined;
  /** For release: the jobs take turns with the other waiting jobs, instead of going first again. */
  readonly yields?: boolean | undefined;
  /**
   * For release: `delayMs` applies to the whole queue, which hands out nothing for that long. This
   * needs the extended format.
   */
  readonly holdsQueue?: boolean | undefined;
  /**
   * The delay before the jobs are handed out again. Default: the back-off for retry, 0 for release.
   */
  readonly delayMs?: number | undefined;
  /** For done. The queue does not store it. */
  readonly result?: JobResult | undefined;
  /** For retry and fail. */
  readonly failure?: JobFailure | undefined;
}

/**
 * Jobs that a settlement could not change, because the worker no longer held them:
 * - lost: the lock has ended, and the job is still in the queue.
 * - finished: the job has left the queue. A `done` that is sent twice gets this.
 */
export interface RefusedRange extends JobRange {
  /** The settlement's index in the call's list. */
  readonly index: number;
  readonly reason: "lost" | "finished";
  /**
   * True if the lock expired before these jobs were settled, which means that no earlier try of
   * this settlement took effect. A leader knows this only for recent expiries in its own term.
   */
  readonly isExpired?: boolean;
}

/** Selects the jobs that match every given field. */
export interface JobFilter {
  readonly states: readonly JobState[];
  readonly fromOffset?: number | undefined;
  /** Exclusive. */
  readonly endOffset?: number | undefined;
  /** The code of the last failure. */
  readonly code?: string | undefined;
  /** The range of `JobView.timeMs`. `untilMs` is exclusive. */
  readonly sinceMs?: number | undefined;
  readonly untilMs?: number | undefined;
}

/** A job's offset, or in a queue with unique keys its key. */
export type JobSelector = number | Uint8Array;

/** What a cancellation did. If it meets several jobs, the first outcome in this list counts. */
export const CANCEL_OUTCOMES = ["aborted", "cancelled", "locked", "not-found"] as const;
export type CancelOutcome = (typeof CANCEL_OUTCOMES)[number];

export interface CancelOptions {
  /** Also cancels a locked job, and tells its worker. */
  readonly aborts?: boolean | undefined;
  readonly isDryRun?: boolean | undefined;
}

/** A job that was cancelled while it was locked, and that its worker still holds. */
export interface AbortedJob {
  readonly offset: number;
  readonly token: number;
  readonly worker: string;
}

/** One job as `peek` shows it. */
export interface JobView extends JobRetry {
  readonly offset: number;
  readonly state: JobState;
  readonly priority: number;
  /** Attempts that have failed. */
  readonly failedCount: number;
  /** When the job entered its state. For a delayed or retrying job, when it is due. */
  readonly timeMs: number;
  /** The last failure. Only the newest `FAILURES_MAX` of a partition keep their message. */
  readonly failure?: JobFailure | undefined;
  readonly lock?: { readonly worker: string; readonly token: number; readonly leftMs: number };
  /** In a queue that is ordered by key: the offset of the job that goes before this one. */
  readonly behindOffset?: number | undefined;
  /** For a locked job: the JSON text that its worker reported last. */
  readonly progress?: string | undefined;
  /** For a locked job: it is cancelled, and leaves the queue when its worker lets go of it. */
  readonly isAborted?: boolean | undefined;
  /** The job will be dead once it is scanned. It can still end otherwise, so it has no outcome. */
  readonly isDeadAheadOfScan?: boolean | undefined;
}

/**
 * A limit that a queue has reached in a partition:
 * - entries: it scans no more records until jobs are done or removed.
 * - look-ahead: the same, because a queue that is ordered by key has too many waiting jobs.
 * - locks: it hands out no jobs until a lock ends.
 * - hold: it holds too many bytes from deletion, so producers get QUEUE_FULL.
 */
export type QueueBound = "entries" | "look-ahead" | "locks" | "hold";

/** Why a queue hands out no job at the moment: one of its settings, or a worker's hold. */
export interface ThrottleStatus {
  readonly reason: "rate" | "maxRunning" | "held";
  /** When that ends by the leader's wall clock, if it is known. */
  readonly untilMs?: number | undefined;
}

/** The jobs of one key in a fair queue. */
export interface BusyKeyStatus {
  /** At most `BUSY_KEY_BYTES_MAX` of the key. Undefined for the jobs without a key. */
  readonly key?: Uint8Array | undefined;
  readonly waiting: number;
  readonly locked: number;
  readonly isAtLimit: boolean;
}

/** One queue in one partition. */
export interface QueueStatus {
  /** Records that the queue has not scanned yet count as waiting. */
  readonly counts: Readonly<Record<JobState, number>>;
  /** How long the oldest waiting job has waited; 0 without one. */
  readonly oldestMs: number;
  /** How long the oldest lock has been held. Only the status for metrics has it. */
  readonly oldestLockMs?: number;
  /** Every job below this offset is done or dead. */
  readonly startOffset: number;
  /** Every job below this offset is done. */
  readonly doneOffset: number;
  readonly endOffset: number;
  /** Jobs whose records were deleted before they were done, since the queue was opened. */
  readonly lostCount: number;
  readonly bounds: readonly QueueBound[];
  readonly throttle?: ThrottleStatus | undefined;
  /** Only `describe` lists these, and only for a fair queue. */
  readonly busiestKeys?: readonly BusyKeyStatus[] | undefined;
}

/** What happened to jobs, for counters. Locks are "expired", and old dead jobs are "evicted". */
export type JobEvent =
  "taken" | "done" | "retried" | "released" | "replaced" | "expired" | "dead" | "evicted" | "lost";

/** The index of an outcome in this list is its stored number, so the order must not change. */
export const JOB_OUTCOMES = [
  "done",
  "dead",
  "cancelled",
  "replaced",
  "lost",
  "unknown",
  "not-found",
] as const;

/** How a job has ended. "not-found": there is no such record, or its transaction was aborted. */
export type JobOutcome = (typeof JOB_OUTCOMES)[number];

/** Consecutive jobs with the same outcome. */
export interface OutcomeRange extends JobRange {
  readonly outcome: JobOutcome;
}

/** Only a dead job that is still in its queue has a `failure`. */
export interface EndedRange extends OutcomeRange {
  readonly failure?: JobFailure | undefined;
}

/** What a job has returned: a value, null, or nothing. `problem` says why a value is not kept. */
export interface JobResult {
  readonly value?: Uint8Array | undefined;
  readonly isNull?: boolean | undefined;
  readonly problem?: string | undefined;
}

/** A locked job whose holder reports success. */
export interface FinishingJob {
  readonly offset: number;
  readonly token: number;
  readonly attempt: number;
  readonly worker: string;
  readonly startedMs: number;
  readonly result: JobResult | undefined;
}
