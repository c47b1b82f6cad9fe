/**
 * What a job that is not done waits for.
 * waiting: a worker. delayed: its time. locked: its worker's answer. retrying: its next attempt.
 * dead: an operator.
 */
export const JOB_STATES = ["waiting", "delayed", "locked", "retrying", "dead"] as const;
export type JobState = (typeof JOB_STATES)[number];

/** Jobs at consecutive offsets. */
export interface JobRange {
  readonly offset: number;
  readonly count: number;
}

/** Why an attempt failed. Longer texts are cut to `CODE_BYTES_MAX` and `MESSAGE_BYTES_MAX`. */
export interface JobFailure {
  /** For filters; may be empty. A queue's own are LOCK_EXPIRED, INVALID_HEADER and UNREADABLE. */
  readonly code: string;
  readonly message: string;
}

/** Jobs that a worker has got. */
export interface TakenRange extends JobRange {
  /** From 1. A release does not count. */
  readonly attempt: number;
  readonly priority: number;
  /** The jobs may crash their worker, which should run each alone and send `begin` first. */
  readonly isSuspect?: boolean;
}

/**
 * When a worker starts the jobs of a take. at-once: it has a free slot for each. ahead: they may
 * have to wait in the worker. This decides which jobs lose an attempt when the lock expires.
 */
export type JobStart = "at-once" | "ahead";

/** Whose lock a call means. Kafka's protocol has no token, and names the worker. */
export type LockHolder = { readonly token: number } | { readonly worker: string };

/** A worker's answer for jobs that it holds. */
export interface Settlement extends JobRange {
  readonly holder: LockHolder;
  /**
   * done: never handed out again. retry: a failed attempt; the last one makes a dead letter.
   * fail: a dead letter at once. release: given back without counting. renew: extends the lock, for
   * all of its jobs. begin: the worker is about to run a suspect alone.
   */
  readonly action: "done" | "retry" | "fail" | "release" | "renew" | "begin";
  /** For release: the jobs take turns with the other waiting jobs, instead of going first again. */
  readonly yields?: boolean | undefined;
  /** For retry, in place of the back-off, and for release, in place of 0. */
  readonly delayMs?: number | undefined;
  /** For retry and fail. */
  readonly failure?: JobFailure | undefined;
}

/**
 * Jobs that a settlement did not change.
 * lost: the lock has ended, and the job is still in the queue.
 * finished: the job is in the queue no longer. A `done` that is sent twice gets this.
 */
export interface RefusedRange extends JobRange {
  /** The settlement's place in its call. */
  readonly index: number;
  readonly reason: "lost" | "finished";
  /**
   * The lock expired before it had an answer for these jobs, so no earlier try of the settlement
   * has counted. A leader knows this only of the latest expiries of its own term.
   */
  readonly isExpired?: boolean;
}

/** Selects jobs. Every field that is given must fit. */
export interface JobFilter {
  readonly states: readonly JobState[];
  readonly fromOffset?: number | undefined;
  /** Exclusive. */
  readonly endOffset?: number | undefined;
  /** The code of the last failure. */
  readonly code?: string | undefined;
  /** Bounds of `JobView.timeMs`; the second is exclusive. */
  readonly sinceMs?: number | undefined;
  readonly untilMs?: number | undefined;
}

/** One job, for people. */
export interface JobView {
  readonly offset: number;
  readonly state: JobState;
  readonly priority: number;
  /** Attempts that have failed. */
  readonly failedCount: number;
  /** Since when it waits, is locked or is dead; for delayed and retrying, when it is due. */
  readonly timeMs: number;
  /** The last failure. Only the newest `FAILURES_MAX` of a partition keep their message. */
  readonly failure?: JobFailure | undefined;
  readonly lock?: { readonly worker: string; readonly token: number; readonly leftMs: number };
  /** In a queue that is ordered by key: the offset of the job that goes before this one. */
  readonly behindOffset?: number | undefined;
}

/**
 * A bound that a queue has reached in a partition.
 * entries: it looks at no further record until jobs are done or removed.
 * look-ahead: the same, for the waiting jobs of a queue that is ordered by key.
 * locks: it hands out nothing until a lock ends. hold: producers get QUEUE_FULL.
 */
export type QueueBound = "entries" | "look-ahead" | "locks" | "hold";

/** One queue in one partition. */
export interface QueueStatus {
  /** Records that the queue has not looked at yet count as waiting. */
  readonly counts: Readonly<Record<JobState, number>>;
  /** How long the oldest waiting job has waited; 0 without one. */
  readonly oldestMs: number;
  /** Every job below this offset is done or dead. */
  readonly startOffset: number;
  /** Every job below this offset is done. */
  readonly doneOffset: number;
  readonly endOffset: number;
  /** Jobs whose records were deleted before they were done, since the queue was opened. */
  readonly lostCount: number;
  readonly bounds: readonly QueueBound[];
}

/** What happened to jobs, for counters. */
export type JobEvent = "taken" | "done" | "retried" | "released" | "expired" | "dead" | "lost";
