/** The part of a queue's history to read. */
export interface ActivityWindow {
  readonly stepMs: number;
  /** Completed steps. The current one comes on top. */
  readonly stepCount: number;
}

/** Jobs per step, newest first. The first step is still in progress. */
export interface ActivityCounts {
  readonly done: readonly number[];
  readonly retried: readonly number[];
  readonly dead: readonly number[];
  /** How much of the first step has passed. */
  readonly elapsedMs: number;
  /** How far back the counts are complete. */
  readonly coveredMs: number;
}

/** What became of jobs in the partitions that this broker led at the time. */
export interface QueueActivity {
  /** Throws INVALID_REQUEST for a window that is not kept. */
  read(queueId: string, window: ActivityWindow): ActivityCounts;
}
