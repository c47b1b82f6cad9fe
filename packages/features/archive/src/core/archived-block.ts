import { firstWhere } from "@stratalog/base";
import { endOffsetOf, splitBatches, totalBytesOf } from "@stratalog/record-batch";

/** As in log-store's `BatchRange`. */
interface BlockReading {
  readonly maxBytes?: number;
  readonly mayJoin?: boolean | undefined;
}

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

  /**
   * Returns batches from the one that contains `fromOffset` on: at least one, up to `maxBytes`.
   * With `mayJoin` they are one element, as they lie in the block.
   */
  read(fromOffset: number, { maxBytes = Infinity, mayJoin = false }: BlockReading = {}) {
    const first = this.#firstWhere((position) => endOffsetOf(this.#bytes, position) > fromOffset);
    const start = this.#positions[first];
    if (start === undefined) {
      return { kind: "batches", batches: [], bytes: 0, nextOffset: this.endOffset } as const;
    }
    const fitting = this.#firstWhere((position) => this.#endOf(position) - start > maxBytes);
    const last = this.#positions[Math.max(first, fitting - 1)] as number;
    const joined = [this.#bytes.subarray(start, this.#endOf(last))];
    const batches = mayJoin ? joined : splitBatches(joined);
    // As in a log, a read with batches ends where its last one does.
    const nextOffset = endOffsetOf(this.#bytes, last);
    return { kind: "batches", batches, bytes: this.#endOf(last) - start, nextOffset } as const;
  }

  #endOf(position: number): number {
    return position + totalBytesOf(this.#bytes, position);
  }

  /** The number of the first batch that passes `test`, which all later ones pass too. */
  #firstWhere(test: (position: number) => boolean): number {
    return firstWhere(0, this.#positions.length, (at) => test(this.#positions[at] as number));
  }
}
