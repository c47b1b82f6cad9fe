/** A job that a queue has acknowledged. */
export interface AddedJob {
  readonly id: number;
  readonly partition: number;
  readonly offset: number;
  readonly key: string;
  /** On the wall clock. */
  readonly dueMs?: number | undefined;
}

/** One call of a handler. Times are on the machine's monotonic clock, which all processes share. */
export interface Run {
  readonly worker: string;
  readonly id: number;
  readonly partition: number;
  readonly offset: number;
  readonly attempt: number;
  readonly token: number;
  readonly beganMs: number;
  readonly beganWallMs: number;
  /** The last time at which its lock is known to have been valid. */
  readonly heldUntilMs?: number;
  /** Absent when the handler hung, or its worker was killed. */
  readonly outcome?: "done" | "retry" | "fail" | "release";
  readonly endedMs?: number;
  /** What a retry or a release has asked for. */
  readonly delayMs?: number | undefined;
  /** When the SDK confirmed the outcome. */
  readonly confirmedMs?: number;
  /**
   * The outcome was confirmed before the lock could have ended. A later confirmation proves less:
   * an outcome that was sent again is confirmed without knowing whether the first one counted.
   */
  readonly isAccepted?: boolean;
  /** Why its signal aborted, or its outcome was refused. */
  readonly lostBy?: string;
}

/** All that is known of one queue after its last job. */
export interface History {
  readonly isOrderedByKey: boolean;
  readonly attempts: number;
  readonly jobs: readonly AddedJob[];
  readonly runs: readonly Run[];
  /** What the queue still lists. */
  readonly left: readonly {
    readonly partition: number;
    readonly offset: number;
    readonly state: string;
    readonly failedCount: number;
  }[];
}
