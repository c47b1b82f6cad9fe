import { BatchCutter, endOffsetOf } from "@stratalog/record-batch";

const EXCERPT_BYTES_MAX = 32 * 1024;
const EXCERPTS_MAX = 512;

/** The records of a stored batch in [fromOffset, endOffset), as a batch with the same range. */
interface Excerpt {
  readonly fromOffset: number;
  readonly endOffset: number;
  readonly batch: Uint8Array;
  readonly cutter: BatchCutter;
}

/**
 * Keeps the next few records of many batches. A fair queue reads at one place for each key, and
 * would otherwise read, decompress and walk a whole batch for every job.
 */
export class BatchExcerpts {
  #excerpts: Excerpt[] = [];

  /** Keeps the first records of a batch from `fromOffset` on. `batchEnd` is where the batch ends. */
  add(whole: BatchCutter, fromOffset: number, batchEnd: number): void {
    this.#excerpts = this.#excerpts.filter(({ batch }) => endOffsetOf(batch, 0) !== batchEnd);
    // Keys take turns, so evicting the oldest excerpt would always evict the one needed next.
    if (fromOffset >= batchEnd || this.#excerpts.length >= EXCERPTS_MAX) return;
    const rest = { offset: fromOffset, count: batchEnd - fromOffset };
    const { batch, stopOffset: endOffset = batchEnd } = whole.cut([rest], EXCERPT_BYTES_MAX);
    // A cut always includes its first record, even one that is too large.
    const cutter = batch.length < 2 * EXCERPT_BYTES_MAX ? BatchCutter.of(batch) : undefined;
    if (cutter !== undefined) this.#excerpts.push({ fromOffset, endOffset, batch, cutter });
  }

  find(offset: number): Excerpt | undefined {
    return this.#excerpts.find((each) => each.fromOffset <= offset && offset < each.endOffset);
  }

  clear(): void {
    this.#excerpts = [];
  }
}
