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

/** Keeps a projection's positions in the database of its read model. `Tx` is what `apply` gets. */
export interface OffsetStore<Tx> {
  /**
   * In one transaction, locks and reads the position, calls `work`, saves the position that it
   * returns, and commits. If anything fails, it rolls back and rejects. The lock must also hold for
   * a position that does not exist yet, which is passed as undefined or with offset 0.
   *
   * The projection stops waiting when `limits.signal` aborts, at the latest after `timeoutMs`.
   */
  advance(
    key: PositionKey,
    work: (tx: Tx, stored?: StoredPosition) => Promise<StoredPosition>,
    limits: { readonly signal: AbortSignal; readonly timeoutMs: number },
  ): Promise<void>;
}
