/** The records [fromOffset, toOffset) of a partition. Without any, it is an internal entry. */
export interface OffsetRangeView {
  readonly topic: string;
  readonly partition: number;
  readonly fromOffset: number;
  readonly toOffset: number;
}

export interface RepairedRangeView extends OffsetRangeView {
  /** Such as "broker 2" or "the archive". */
  readonly source: string;
  readonly atMs: number;
}

export interface DamagedRangeView extends OffsetRangeView {
  /** Why it is not repaired. */
  readonly problem: string;
}

/** One pass over the partitions of this broker. Its times are for display. */
export interface ScrubPassView {
  readonly startedAtMs: number;
  /** Absent while it runs. */
  readonly endedAtMs?: number | undefined;
  readonly verifiedBytes: number;
  /** An estimate while it runs. */
  readonly totalBytes: number;
  readonly repairedRangeCount: number;
  readonly rebuiltIndexCount: number;
  /** Replicas that are closed as damaged, or whose files could not be read. */
  readonly unverifiedReplicaCount: number;
}

export interface ScrubView {
  /** Whether passes start automatically. */
  readonly isEnabled: boolean;
  readonly runningPass: ScrubPassView | undefined;
  readonly lastPass: ScrubPassView | undefined;
  /** Complete passes over this data directory. */
  readonly passCount: number;
  /** Undefined while a pass runs, and when none starts automatically. */
  readonly nextPassInMs: number | undefined;
  readonly isOverdue: boolean;
  /** The latest ones, oldest first. */
  readonly repaired: readonly RepairedRangeView[];
  readonly damaged: readonly DamagedRangeView[];
}

/** The background verification of this broker's segments and indexes. */
export interface Scrub {
  describe(): ScrubView;
  /** Starts a pass now, unless one is running. */
  startPass(): void;
}
