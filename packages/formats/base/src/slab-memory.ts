type Allocate = (sizeBytes: number) => Uint8Array;

/** A message that is kept holds its whole slab, so slabs are small. */
const SLAB_BYTES = 16 * 1024;
/** The unused end of a slab is smaller than this. */
const SHARING_BYTES_MAX = 2 * 1024;

/**
 * Places small messages side by side in slabs, because a buffer of its own costs more than decoding
 * such a message. No byte is handed out twice: the garbage collector frees a slab with its last
 * message.
 */
export class SlabMemory {
  readonly #allocateLarge: Allocate;
  #slab = new ArrayBuffer(0);
  #freeBytes = 0;

  constructor(allocateLarge: Allocate = (sizeBytes) => new Uint8Array(sizeBytes)) {
    this.#allocateLarge = allocateLarge;
  }

  take(sizeBytes: number): Uint8Array {
    if (sizeBytes > SHARING_BYTES_MAX) return this.#allocateLarge(sizeBytes);
    if (sizeBytes > this.#freeBytes) {
      this.#slab = new ArrayBuffer(SLAB_BYTES);
      this.#freeBytes = SLAB_BYTES;
    }
    this.#freeBytes -= sizeBytes;
    return new Uint8Array(this.#slab, this.#freeBytes, sizeBytes);
  }
}
