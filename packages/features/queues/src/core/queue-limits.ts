/** The limits of a leader's queues. All queues of a partition share `entriesMax` and `locksMax`. */
export interface QueueLimits {
  /**
   * An entry is a run of consecutive jobs in the same state, or one job with its own due time. At
   * this limit the state still fits into the message that transfers it to another replica.
   */
  readonly entriesMax: number;
  readonly locksMax: number;
  /**
   * How many waiting jobs a queue that is ordered by key searches for a key that is not blocked.
   */
  readonly lookAheadMax: number;
  /** How many jobs one step of a long task, such as a purge, handles before other work can run. */
  readonly stepJobsMax: number;
  /** The memory for the keys of a unique queue. Keys that do not fit are read from the log. */
  readonly keyCacheBytesMax: number;
}

export const QUEUE_LIMITS: QueueLimits = {
  entriesMax: 1_500_000,
  locksMax: 20_000,
  lookAheadMax: 100_000,
  stepJobsMax: 10_000,
  keyCacheBytesMax: 64 * 1024 * 1024,
};

/** The most jobs that one lock can have. */
export const TAKE_JOBS_MAX = 10_000;
export const WORKER_BYTES_MAX = 128;
export const CODE_BYTES_MAX = 64;
export const MESSAGE_BYTES_MAX = 200;
export const PROGRESS_BYTES_MAX = 1_024;
/** How many jobs of a queue keep their progress in one partition. The oldest report is dropped. */
export const PROGRESS_JOBS_MAX = 10_000;
/** How many jobs of a queue can be aborted and still locked in one partition. */
export const ABORTED_JOBS_MAX = 10_000;
/** How many jobs one call can wait for. */
export const WAIT_JOBS_MAX = 10_000;
/** How many calls can wait for the jobs of one partition. */
export const WAIT_CALLS_MAX = 10_000;
/** How many ranges those calls can have together. */
export const AWAITED_RANGES_MAX = 100_000;
/** How many keys the description of a fair queue lists, and how much of each. */
export const BUSY_KEYS_MAX = 10;
export const BUSY_KEY_BYTES_MAX = 1_024;

// Every replica enforces the limits below when it applies a change, so changing one needs a new
// feature level.

/** How many failures in a partition keep their message. */
export const FAILURES_MAX = 10_000;
/** How many different failure codes a queue keeps. Further codes are dropped with their message. */
export const CODES_MAX = 255;
/** How many ranges the outcome tables of a partition list. */
export const OUTCOME_RANGES_MAX = 100_000;
/** How many of those ranges are stored, and later forgotten, together. */
export const OUTCOME_PAGE_RANGES = 1_000;
