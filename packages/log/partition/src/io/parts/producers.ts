import type { Clock } from "@stratalog/base";
import type { Frame } from "@stratalog/raft-host";
import { storedIdentity } from "../../core/batch-identity.ts";
import type { PartitionSnapshot, SnapshotEnd } from "../../core/partition-snapshot.ts";
import { PRODUCER_KEPT_MS_MIN, type ProducerBudget } from "../../core/producer-budget.ts";
import { ProducerTable } from "../../core/producer-table.ts";
import type { Part, PartContext } from "./part.ts";

type Entries = PartitionSnapshot["producers"];

/** The part that knows the sequences of idempotent producers, so that a retry is stored once. */
export class Producers implements Part<Entries> {
  readonly table: ProducerTable;
  readonly #clock: Clock;
  readonly #expiryMs: number;
  #budget: ProducerBudget | undefined;
  /** Wall clock minus monotonic clock when this replica was opened. */
  readonly #steadyStartMs: number;

  constructor({ clock, limits, state }: PartContext, budget: ProducerBudget | undefined) {
    this.table = new ProducerTable(limits.producersMax, state.transactions.open);
    this.#clock = clock;
    this.#budget = budget;
    this.#expiryMs = limits.producerExpiryMs;
    this.#steadyStartMs = clock.wallMs() - clock.monotonicMs();
  }

  applyBatch(frame: Frame): void {
    const identity = storedIdentity(frame);
    if (identity !== undefined) this.table.commit(identity, frame.baseOffset, this.#steadyWallMs());
  }

  /** Forgets the producers that have expired, and those for which the broker has no room. */
  maintain(): void {
    const nowMs = this.#steadyWallMs();
    this.table.expire(nowMs - this.#expiryMs);
    const excessCount = this.#budget?.report(this, this.table.size) ?? 0;
    if (excessCount === 0) return;
    this.table.expire(nowMs - PRODUCER_KEPT_MS_MIN, excessCount);
    this.#budget?.report(this, this.table.size);
  }

  async close(): Promise<void> {
    this.#budget?.release(this);
    this.#budget = undefined;
  }

  save(): Entries {
    return [...this.table.entries()];
  }

  /**
   * Lacks batches that have since left a producer's deduplication window; the receiver would evict
   * those too as it catches up.
   */
  stateAt({ nextOffset }: SnapshotEnd): Entries {
    return this.table.entriesBelow(nextOffset);
  }

  /** The time since the snapshot does not count: the clock may have jumped meanwhile. */
  restore(entries: Entries = []): void {
    this.table.restore(entries, this.#steadyWallMs());
  }

  dropProposed(): void {
    this.table.dropProposed();
  }

  /**
   * A wall clock that never jumps while this replica is open. If it jumped, all producers would
   * expire at once, and their retries would be stored twice.
   */
  #steadyWallMs(): number {
    // Snapshots accept whole numbers only.
    return Math.floor(this.#steadyStartMs + this.#clock.monotonicMs());
  }
}
