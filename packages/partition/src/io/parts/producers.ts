import type { Clock } from "@stratalog/base";
import type { Frame } from "@stratalog/raft-host";
import { storedIdentity } from "../../core/batch-identity.ts";
import type { PartitionSnapshot, SnapshotEnd } from "../../core/partition-snapshot.ts";
import { ProducerTable } from "../../core/producer-table.ts";
import type { Part, PartContext } from "./part.ts";

type Entries = PartitionSnapshot["producers"];

/** The part that knows the sequences of idempotent producers, so that a retry is stored once. */
export class Producers implements Part<Entries> {
  readonly table: ProducerTable;
  readonly #clock: Clock;
  readonly #expiryMs: number;
  /** Wall clock minus monotonic clock when this replica was opened. */
  readonly #steadyStartMs: number;

  constructor({ clock, limits, state }: PartContext) {
    this.table = new ProducerTable(limits.producersMax, state.transactions.open);
    this.#clock = clock;
    this.#expiryMs = limits.producerExpiryMs;
    this.#steadyStartMs = clock.wallMs() - clock.monotonicMs();
  }

  applyBatch(frame: Frame): void {
    const identity = storedIdentity(frame);
    if (identity !== undefined) this.table.commit(identity, frame.baseOffset, this.#steadyWallMs());
  }

  /** Forgets the producers that have expired, and returns the others. */
  save(): Entries {
    this.table.expire(this.#steadyWallMs() - this.#expiryMs);
    return [...this.table.entries()];
  }

  /**
   * Lacks batches that have since left a producer's deduplication window; the receiver would evict
   * those too as it catches up.
   */
  stateAt({ nextOffset }: SnapshotEnd): Entries {
    return this.table.entriesBelow(nextOffset);
  }

  /** Producers count as just seen: the clock may have jumped while the process was down. */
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
