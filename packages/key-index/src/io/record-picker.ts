import type { Clock } from "@stratalog/base";
import type { BatchRead } from "@stratalog/log-store";
import type { PartContext } from "@stratalog/partition";
import {
  BatchCutter,
  baseOffsetOf,
  compressionTypeOf,
  endOffsetOf,
  recordCountOf,
} from "@stratalog/record-batch";
import type { IndexOptions } from "./index-options.ts";

/** How many batches are requested early, so that their waits for the disk overlap. */
const READ_AHEAD_BATCHES = 12;

interface RecordSource extends Pick<IndexOptions, "inflate"> {
  readonly log: Pick<PartContext["state"]["log"], "readBatches">;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly endOffset: number;
}

/** Copies the records at some offsets out of their batches. The offsets ascend or descend. */
export class RecordPicker {
  readonly #source: RecordSource;
  readonly #offsets: readonly number[];
  /** The disk reads that were started early, by index in `#offsets`. */
  readonly #ahead = new Map<number, Promise<BatchRead>>();
  /** The index at which reading ahead continues. Infinity once it has been given up. */
  #aheadIndex = 0;

  constructor(source: RecordSource, offsets: readonly number[]) {
    this.#source = source;
    this.#offsets = offsets;
  }

  /**
   * Reads records until they reach `maxBytes` or `maxMs` have passed, but at least one batch.
   * `count` is the number of offsets that were covered, including those whose records have been
   * compacted away or deleted.
   */
  async pick(maxBytes: number, maxMs: number): Promise<{ batches: Uint8Array[]; count: number }> {
    const { clock } = this.#source;
    const deadlineMs = clock.monotonicMs() + maxMs;
    const offsets = this.#offsets;
    const batches: Uint8Array[] = [];
    let count = 0;
    for (let bytes = 0; count < offsets.length && bytes < maxBytes; ) {
      const first = count++;
      const reading = this.#take(first);
      const read = reading instanceof Promise ? await reading : reading;
      if (read.kind !== "batches") continue;
      const batch = read.batches[0];
      if (batch !== undefined && covers(batch, offsets[first])) {
        while (covers(batch, offsets[count])) this.#discard(count++);
        const isPlain = compressionTypeOf(batch, 0) === "none";
        const plain = isPlain ? batch : await this.#source.inflate(batch);
        const cut = cutOut(plain, offsets.slice(first, count));
        if (cut !== undefined && recordCountOf(cut, 0) > 0) {
          batches.push(cut);
          bytes += cut.length;
        }
      }
      read.release?.();
      if (clock.monotonicMs() >= deadlineMs) break;
    }
    for (const index of this.#ahead.keys()) this.#discard(index);
    return { batches, count };
  }

  #take(index: number): BatchRead | Promise<BatchRead> {
    const reading = this.#ahead.get(index) ?? this.#read(index);
    if (reading instanceof Promise) {
      this.#ahead.delete(index);
      this.#readAhead(index + 1);
    }
    return reading;
  }

  #readAhead(fromIndex: number): void {
    const offsets = this.#offsets;
    let index = Math.max(fromIndex, this.#aheadIndex);
    for (; index < offsets.length && this.#ahead.size < READ_AHEAD_BATCHES; index++) {
      // Consecutive offsets usually come from one append, so read only the first one's batch.
      if (Math.abs((offsets[index] as number) - (offsets[index - 1] as number)) === 1) continue;
      const reading = this.#read(index);
      if (!(reading instanceof Promise)) break;
      // A failure is reported only when the batch is needed.
      reading.catch(() => {});
      this.#ahead.set(index, reading);
    }
    this.#aheadIndex = index;
  }

  /** Drops a needless early read. Further ones would probably repeat batches too, so they stop. */
  #discard(index: number): void {
    const reading = this.#ahead.get(index);
    if (reading === undefined) return;
    this.#ahead.delete(index);
    this.#aheadIndex = Infinity;
    reading.then((read) => read.kind === "batches" && read.release?.()).catch(() => {});
  }

  #read(index: number): BatchRead | Promise<BatchRead> {
    const { log, endOffset } = this.#source;
    return log.readBatches({ fromOffset: this.#offsets[index] as number, endOffset, maxBytes: 1 });
  }
}

function covers(batch: Uint8Array, offset: number | undefined): boolean {
  return offset !== undefined && baseOffsetOf(batch, 0) <= offset && offset < endOffsetOf(batch, 0);
}

/**
 * Copies the records at `offsets` into a new batch that shares no memory with the original.
 * Returns undefined if the batch is compressed or malformed.
 */
function cutOut(batch: Uint8Array, offsets: readonly number[]): Uint8Array | undefined {
  const isWhole = offsets.length === endOffsetOf(batch, 0) - baseOffsetOf(batch, 0);
  if (isWhole && compressionTypeOf(batch, 0) === "none") return Buffer.from(batch);
  const ascending = offsets.toSorted((a, b) => a - b);
  const ranges = ascending.map((offset) => ({ offset, count: 1 }));
  const cutter = BatchCutter.of(batch, ascending[0], (ascending.at(-1) ?? Infinity) + 1);
  return cutter?.cut(ranges, Infinity).batch;
}
