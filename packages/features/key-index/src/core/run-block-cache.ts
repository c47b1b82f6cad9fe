import { isIntact, RUN_BLOCK_BYTES } from "./run-blocks.ts";

/** The cached blocks of one run, by their number. The run reads them, and only the cache changes them. */
export type CachedBlocks = Map<number, Uint8Array>;

interface Slot {
  readonly blocks: CachedBlocks;
  readonly number: number;
  readonly bytes: Uint8Array;
}

/**
 * The blocks that a broker's indexes have read last. A run never changes, so no block is ever stale.
 * Hashes spread evenly over a run's blocks, so the oldest block is as good to replace as any. Its
 * memory is reused, so a reader must not keep a block across an `await`.
 */
export class RunBlockCache {
  readonly #slotsMax: number;
  readonly #slots: Slot[] = [];
  #nextSlot = 0;

  constructor(maxBytes: number) {
    this.#slotsMax = Math.ceil(maxBytes / RUN_BLOCK_BYTES);
  }

  /** Copies consecutive blocks into the cache, except those that fail their checksum. */
  keep(blocks: CachedBlocks, read: Uint8Array, firstNumber: number): void {
    for (
      let start = 0, number = firstNumber;
      start < read.length;
      start += RUN_BLOCK_BYTES, number++
    ) {
      const block = read.subarray(start, start + RUN_BLOCK_BYTES);
      if (blocks.has(number) || !isIntact(block, number)) continue;
      const oldest = this.#slots[this.#nextSlot];
      oldest?.blocks.delete(oldest.number);
      const bytes = oldest?.bytes ?? new Uint8Array(RUN_BLOCK_BYTES);
      bytes.set(block);
      blocks.set(number, bytes);
      this.#slots[this.#nextSlot] = { blocks, number, bytes };
      this.#nextSlot = (this.#nextSlot + 1) % this.#slotsMax;
    }
  }
}
