/** What a handler does in one attempt. */
export interface Step {
  /** Milliseconds before the outcome. Default: none. */
  readonly takes?: number | "for ever" | "until finish";
  readonly outcome: "done" | "retry" | "fail" | "release";
  /** Of a retry or a release by hand. */
  readonly delayMs?: number;
}

/** The value of a job. */
export interface Script {
  readonly id: number;
  /** One for each attempt; the last one repeats. */
  readonly steps: readonly Step[];
  /** The handler calls the job's methods, and so learns the answer. Else it returns or throws. */
  readonly isByHand: boolean;
}

/** What a worker process does. Crosses to it as JSON. */
export interface WorkerPlan {
  readonly name: string;
  readonly brokers: readonly string[];
  readonly queues: readonly string[];
  readonly concurrency: number;
  readonly timeoutMs?: number;
  /** An outcome that is confirmed within this time has come while its lock was valid. */
  readonly certainMs: number;
  readonly journalPath: string;
}
