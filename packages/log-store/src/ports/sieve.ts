import type { RoundOutcome, RoundPlan } from "../core/compaction/round-plan.ts";

/**
 * The computing half of compaction: it takes a log's frames from the newest to the oldest, and
 * returns what stays of them. It does no I/O, and its arguments and results are plain data, so a
 * broker runs it in a thread. One round runs at a time, and calls are executed in their order.
 */
export interface Sieve {
  begin(rules: SieveRules): Promise<void>;
  /**
   * Sifts whole frames that directly precede those of the last call. The call takes the block's
   * memory, and the result returns it. Rejects with STORAGE_DAMAGED.
   */
  sift(block: Uint8Array<ArrayBuffer>): Promise<SiftedBlock>;
  /** Ends the round and frees its keys. */
  end(): Promise<RoundOutcome>;
}

/** What a round removes. */
export interface SieveRules extends Pick<RoundPlan, "keysFrom" | "keysTo" | "expiredOffset"> {
  readonly group: number;
  /** Base offsets of batches whose headers stay, because they tell their producers' sequences. */
  readonly pinnedOffsets: readonly number[];
  readonly indexIntervalBytes: number;
}

/** Consecutive frames that share one row of a segment's index. */
export interface Stretch {
  readonly index: number;
  readonly baseOffset: number;
  sizeBytes: number;
  maxTimestampMs: number;
}

/** What stays of a block. It covers the same indexes and offsets. */
export interface SiftedBlock {
  readonly bytes: Uint8Array<ArrayBuffer>;
  readonly stretches: readonly Stretch[];
  readonly lastIndex: number;
  readonly nextOffset: number;
  readonly isChanged: boolean;
  /** Offset after the last tombstone that the round has removed for its age; 0 for none. */
  readonly tombstonesRemovedBelow: number;
  /** The memory of the block, for the next read. */
  readonly spare: ArrayBuffer;
}
