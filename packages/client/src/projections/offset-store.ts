import type { TopicPartition } from "../core/topic-partition.ts";

/** Identifies one position in an {@link OffsetStore}. */
export interface PositionKey extends TopicPartition {
  /** The projection's consumer group. */
  readonly group: string;
}

/** How far a projection has applied one partition. */
export interface StoredPosition {
  /** The offset of the next record to apply. */
  readonly offset: bigint;
  /** The cluster and topic that the offset belongs to. With null, the current ones are assumed. */
  readonly origin: string | null;
}

/** The limits of one transaction of an {@link OffsetStore}. */
export interface StoreLimits {
  /** Aborts when the projection stops waiting for the transaction. */
  readonly signal: AbortSignal;
  /** The signal aborts after this many milliseconds at the latest. */
  readonly timeoutMs: number;
  /** Whether the projection has used the store before, so that a missing table is an error. */
  readonly hasStarted?: boolean;
  /** Whether its group had offsets at the start, so that a missing table has been lost. */
  readonly groupHasOffsets?: boolean;
}

/** Keeps a projection's positions in the database of its read model. `Tx` is what `apply` gets. */
export interface OffsetStore<Tx> {
  /**
   * In one transaction, locks and reads the position, calls `work`, saves the position that it
   * returns, and commits. If anything fails, it rolls back and rejects. The lock must also hold for
   * a position that does not exist yet, which is passed as undefined or with offset 0 and no
   * origin. `tableId` is optional. If it changes whenever the table of positions is created again,
   * the projection can tell lost positions from those that were deleted for a rebuild.
   */
  advance(
    key: PositionKey,
    work: (tx: Tx, stored?: StoredPosition, tableId?: string) => Promise<StoredPosition>,
    limits: StoreLimits,
  ): Promise<void>;
  /**
   * Like `advance`, for any number of a group's positions, locked in order. Time order needs it. A
   * position that `work` returns unchanged need not be saved.
   */
  advanceAll?(
    keys: readonly PositionKey[],
    work: (
      // With `Tx` here, a store could not spread one that has another `Tx`.
      tx: unknown,
      stored: readonly (StoredPosition | undefined)[],
      tableId?: string,
    ) => Promise<readonly StoredPosition[]>,
    limits: StoreLimits,
  ): Promise<void>;
}
