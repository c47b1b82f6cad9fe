import { endOffsetOf, totalBytesOf } from "@stratalog/record-batch";

/** A downloaded and verified block. Offsets without a batch were aborted or compacted away. */
export class ArchivedBlock {
  /** The block covers the offsets below this one. */
  readonly endOffset: number;
  readonly #bytes: Uint8Array;
  /** Where each batch begins. */
  readonly #positions: Uint32Array;

  constructor(bytes: Uint8Array, endOffset: number) {
    this.#bytes = bytes;
    this.endOffset = endOffset;
    const positions: number[] = [];
    for (let at = 0; at < bytes.length; at += totalBytesOf(bytes, at)) positions.push(at);
    this.#positions = Uint32Array.from(positions);
  }

  /** Returns batches from the one that contains `fromOffset` on: at least one, up to `maxBytes`. */
  read(fromOffset: number, maxBytes = Infinity) {
    const batches: Uint8Array[] = [];
    let bytes = 0;
    // As in a log, a read with batches ends where its last one does.
    let nextOffset = this.endOffset;
    for (let at = this.#firstAbove(fromOffset); at < this.#positions.length; at++) {
      const batch = this.#bytes.subarray(this.#positions[at], this.#positions[at + 1]);
      if (bytes > 0 && bytes + batch.length > maxBytes) break;
      batches.push(batch);
      bytes += batch.length;
      nextOffset = endOffsetOf(batch, 0);
    }
    return { kind: "batches", batches, bytes, nextOffset } as const;
  }

  #firstAbove(offset: number): number {
    let [low, high] = [0, this.#positions.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (endOffsetOf(this.#bytes, this.#positions[middle] as number) <= offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
