/** Smaller batches get memory of their own size. */
const POOLED_BYTES_MIN = 8 * 1024;

/**
 * A pool of buffers for batches. Fresh memory is zeroed and paged in before it is written, which
 * costs as much as the encoding. Buffers have the size of a full batch, or a power of two for the
 * smaller batches of many partitions.
 */
export class BatchBuffers {
  readonly #fullBytes: number;
  readonly #keptBytesMax: number;
  /** By size. */
  readonly #free = new Map<number, Uint8Array[]>();
  #keptBytes = 0;

  constructor(options: { readonly bufferBytes: number; readonly keptBytesMax: number }) {
    this.#fullBytes = options.bufferBytes;
    this.#keptBytesMax = options.keptBytesMax;
  }

  /** A pooled buffer; undefined for a small or an oversized batch, whose caller allocates it. */
  take(expectedBytes: number): Uint8Array | undefined {
    const sizeBytes = this.#sizeFor(expectedBytes);
    if (sizeBytes === undefined) return undefined;
    const kept = this.#free.get(sizeBytes)?.pop();
    if (kept !== undefined) this.#keptBytes -= sizeBytes;
    return kept ?? new Uint8Array(sizeBytes);
  }

  /** Returns a batch's memory to the pool. Nothing may read the batch after this. */
  giveBack({ buffer, byteOffset }: Uint8Array): void {
    const sizeBytes = buffer.byteLength;
    if (byteOffset !== 0 || sizeBytes !== this.#sizeFor(sizeBytes)) return;
    const free = this.#free.get(sizeBytes) ?? [];
    if (this.#keptBytes + sizeBytes <= this.#keptBytesMax) {
      free.push(new Uint8Array(buffer));
      this.#keptBytes += sizeBytes;
    } else {
      // Sizes that are no longer in use must not fill the pool.
      this.#free.clear();
      this.#keptBytes = free.length * sizeBytes;
    }
    this.#free.set(sizeBytes, free);
  }

  #sizeFor(expectedBytes: number): number | undefined {
    if (expectedBytes > this.#fullBytes) return undefined;
    if (expectedBytes < Math.min(POOLED_BYTES_MIN, this.#fullBytes / 4)) return undefined;
    return Math.min(this.#fullBytes, 2 ** Math.ceil(Math.log2(expectedBytes)));
  }
}
