/** Bounds of a leader's decisions. All queues of a partition share `entriesMax` and `locksMax`. */
export interface QueueLimits {
  /**
   * An entry is a run of neighbouring jobs that are alike, or one job with a time of its own. At
   * this bound the state still fits into the message that hands it to another replica.
   */
  readonly entriesMax: number;
  readonly locksMax: number;
  /** Waiting jobs among which a queue that is ordered by key looks for a free key. */
  readonly lookAheadMax: number;
  /** Jobs that one step of a long task touches, such as a purge. Steps leave room for other work. */
  readonly stepJobsMax: number;
}

export const QUEUE_LIMITS: QueueLimits = {
  entriesMax: 1_500_000,
  locksMax: 20_000,
  lookAheadMax: 100_000,
  stepJobsMax: 10_000,
};

/** Jobs under one lock. */
export const TAKE_JOBS_MAX = 10_000;
export const WORKER_BYTES_MAX = 128;
export const CODE_BYTES_MAX = 64;
export const MESSAGE_BYTES_MAX = 200;

// Replicas apply the bounds below, so another value needs a feature level.

/** Failures of a partition that keep their message. */
export const FAILURES_MAX = 10_000;
/** Different codes of failures in a queue. A further one is known only as long as its message. */
export const CODES_MAX = 255;
