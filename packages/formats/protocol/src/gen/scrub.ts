// Generated from proto/stratalog/v1/scrub.proto by scripts/generate.ts.
// Do not edit; a test compares.

/** Asks how far the answering broker has verified its files. */
export interface DescribeScrubRequest {
}

/** The state of the scrub. */
export interface DescribeScrubResponse {
  /** The state. */
  readonly scrub: ScrubDescription | null;
}

/** Starts a pass on the answering broker, unless one is running. */
export interface StartScrubRequest {
}

/** The state after the request. */
export interface StartScrubResponse {
  /** The state. */
  readonly scrub: ScrubDescription | null;
}

/** One broker's background verification of its segments and indexes. */
export interface ScrubDescription {
  /** Number of the broker that answers. */
  readonly brokerId: number;
  /** Whether passes start automatically. */
  readonly enabled: boolean;
  /** The pass that is running; absent between passes. */
  readonly runningPass: ScrubPass | null;
  /** The last complete pass; absent before the first has ended. */
  readonly lastPass: ScrubPass | null;
  /** Number of complete passes over this data directory. */
  readonly passCount: number;
  /** Time until the next pass is due; absent while one runs, or when none starts automatically. */
  readonly nextPassInMs?: number;
  /** Whether a pass was due more than a week ago and is not complete. */
  readonly overdue: boolean;
  /** The latest 100 repairs, oldest first, whether a pass or a reader found the damage. */
  readonly repaired: readonly RepairedRange[];
  /** The first 100 ranges that are damaged now. */
  readonly damaged: readonly DamagedRange[];
  /** Number of all ranges that are damaged now. */
  readonly damagedCount: number;
}

/** One pass over the partitions of a broker. */
export interface ScrubPass {
  /** When it began, in milliseconds since 1970. */
  readonly startedAtMs: number;
  /** When it ended, in milliseconds since 1970; absent while it runs. */
  readonly endedAtMs?: number;
  /** Bytes that it has read. */
  readonly verifiedBytes: number;
  /** Bytes that it reads in all; an estimate while it runs. */
  readonly totalBytes: number;
  /** Ranges that were repaired while it ran. */
  readonly repairedRangeCount: number;
  /** Key indexes in which it found damage, and which are rebuilt from their logs. */
  readonly rebuiltIndexCount: number;
  /** Replicas that it could not verify, because they are closed as damaged or a read failed. */
  readonly unverifiedReplicaCount: number;
}

/** Offsets whose damaged copy on this broker was replaced by a good one. */
export interface RepairedRange {
  /** Name of the topic. */
  readonly topic: string;
  /** Number of the partition, from 0. */
  readonly partition: number;
  /** The first offset. */
  readonly fromOffset: number;
  /** The offset after the last one. */
  readonly toOffset: number;
  /** For display: where the good copy came from, such as "broker 2" or "the archive". */
  readonly source: string;
  /** When it was repaired, in milliseconds since 1970. */
  readonly atMs: number;
}

/** Offsets that this broker cannot read and has not repaired yet. */
export interface DamagedRange {
  /** Name of the topic. */
  readonly topic: string;
  /** Number of the partition, from 0. */
  readonly partition: number;
  /** The first offset. */
  readonly fromOffset: number;
  /** The offset after the last one. */
  readonly toOffset: number;
  /** For display: why it is not repaired. */
  readonly problem: string;
}
