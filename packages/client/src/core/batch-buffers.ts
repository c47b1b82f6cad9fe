/** Buffers kept at once, whatever their size. */
const BUFFERS_MAX = 256;

/**
 * A pool of buffers for large batches. Fresh memory is zeroed and paged in before it is written,
 * which costs as much as the encoding. Small batches get buffers of their own size. Created by
 * `producerSettings`.
 */
export class BatchBuffers {
  readonly #bufferBytes: number;
  readonly #smallBytes: number;
  readonly #keptMax: number;
  readonly #free: Uint8Array[] = [];

  constructor(options: { readonly bufferBytes: number; readonly keptBytesMax: number }) {
    this.#bufferBytes = options.bufferBytes;
    this.#smallBytes = options.bufferBytes / 4;
    const fit = Math.floor(options.keptBytesMax / options.bufferBytes);
    this.#keptMax = Math.min(BUFFERS_MAX, fit);
  }

  /** A pooled buffer; undefined for a small batch, whose caller allocates the memory itself. */
  take(expectedBytes: number): Uint8Array | undefined {
    if (expectedBytes < this.#smallBytes) return undefined;
    return this.#free.pop() ?? new Uint8Array(this.#bufferBytes);
  }

  /** Returns a batch's memory to the pool. Nothing may read the batch after this. */
  giveBack(batch: Uint8Array): void {
    const { buffer } = batch;
    const isOurs = buffer.byteLength === this.#bufferBytes && batch.byteOffset === 0;
    if (isOurs && this.#free.length < this.#keptMax) this.#free.push(new Uint8Array(buffer));
  }
}
