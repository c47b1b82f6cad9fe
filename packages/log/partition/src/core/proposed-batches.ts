import { assert } from "@stratalog/base";
import type { KnownBatches, ProducerBatch } from "./producer-history.ts";

/**
 * Batches that a leader has proposed for one producer in one epoch and that are not yet committed,
 * oldest first. While the leader's disk stalls there may be a hundred thousand, so adding, finding
 * and dropping one must not scan the others. The append queue bounds them.
 *
 * Invariants: base offsets increase; no two batches begin with the same sequence.
 */
export class ProposedBatches implements KnownBatches {
  readonly epoch: number;
  #batches: ProducerBatch[] = [];
  /** Batches before this position are dropped. */
  #head = 0;
  readonly #byFirstSequence = new Map<number, ProducerBatch>();

  constructor(epoch: number) {
    this.epoch = epoch;
  }

  get newest(): ProducerBatch | undefined {
    return this.isEmpty ? undefined : this.#batches.at(-1);
  }

  get isEmpty(): boolean {
    return this.#head === this.#batches.length;
  }

  find(firstSequence: number, lastSequence: number): ProducerBatch | undefined {
    const found = this.#byFirstSequence.get(firstSequence);
    return found?.lastSequence === lastSequence ? found : undefined;
  }

  push(batch: ProducerBatch): void {
    const { newest } = this;
    assert(newest === undefined || newest.baseOffset < batch.baseOffset, "offsets that rise");
    this.#batches.push(batch);
    this.#byFirstSequence.set(batch.firstSequence, batch);
  }

  /** Drops the batches up to a base offset: they are committed, or never will be. */
  dropThrough(baseOffset: number): void {
    for (let at = this.#head; at < this.#batches.length; at++) {
      const batch = this.#batches[at] as ProducerBatch;
      if (batch.baseOffset > baseOffset) break;
      this.#head = at + 1;
      this.#byFirstSequence.delete(batch.firstSequence);
    }
    // Compacts the array only once half of it is dropped, which keeps the cost per batch constant.
    if (this.#head * 2 < this.#batches.length) return;
    this.#batches = this.#batches.slice(this.#head);
    this.#head = 0;
  }
}
