import { alignUp } from "../bytes.ts";

/** V8 copies shared memory by words only when both ends are aligned. */
const WORD_BYTES = 8;

type BufferKind = new (sizeBytes: number) => ArrayBufferLike;

/**
 * Memory that is taken piece by piece and freed at once. New buffers for a whole log would start a
 * full collection for every 64 MiB, and producers wait for those.
 */
export class Arena {
  readonly #kind: BufferKind;
  #memory: Uint8Array = new Uint8Array(0);
  #usedBytes = 0;

  constructor(kind: BufferKind) {
    this.#kind = kind;
  }

  /** The piece is not zeroed. It is valid until `clear`. */
  take(sizeBytes: number): Uint8Array {
    const start = alignUp(this.#usedBytes, WORD_BYTES);
    this.#usedBytes = start + sizeBytes;
    // Earlier pieces stay in the old memory. Their place in the new one serves after `clear`.
    if (this.#usedBytes > this.#memory.length) {
      this.#memory = new Uint8Array(new this.#kind(2 * this.#usedBytes));
    }
    return this.#memory.subarray(start, this.#usedBytes);
  }

  clear(): void {
    this.#usedBytes = 0;
  }
}
