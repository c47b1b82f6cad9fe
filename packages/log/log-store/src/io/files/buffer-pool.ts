/** Smaller buffers could rarely be reused. */
const BUFFER_BYTES_MIN = 64 * 1024;
/** Larger buffers are allocated for one use. */
const BUFFER_BYTES_MAX = 4 * 1024 * 1024;

/**
 * Reuses memory for large reads and writes. The page faults of a new buffer cost more than filling
 * it from the page cache, and V8 collects the whole heap for every 64 MiB of new buffers.
 *
 * Buffers keep their old content. Callers must not use any view of a buffer after giving it back. A
 * buffer that is never given back is garbage-collected.
 */
export class BufferPool {
  readonly #limit: number;
  readonly #free: Uint8Array[] = [];
  #wasUsed = false;

  /** `limit`: number of unused buffers to keep. */
  constructor(limit: number) {
    this.#limit = limit;
  }

  /** Returns a buffer of at least `sizeBytes`. */
  take(sizeBytes: number): Uint8Array {
    this.#wasUsed = true;
    const free = this.#free.pop();
    if (free !== undefined && free.length >= sizeBytes) return free;
    return Buffer.allocUnsafeSlow(Math.max(sizeBytes, BUFFER_BYTES_MIN));
  }

  giveBack(buffer: Uint8Array): void {
    if (buffer.length > BUFFER_BYTES_MAX || this.#free.length >= this.#limit) return;
    this.#free.push(buffer);
  }

  /** Drops the free buffers unless one was taken since the previous call. */
  evictUnused(): void {
    if (!this.#wasUsed) this.#free.length = 0;
    this.#wasUsed = false;
  }

  /** Lends memory to `work`, which must not use it afterwards. */
  async lend<T>(sizeBytes: number, work: (buffer: Uint8Array) => Promise<T>): Promise<T> {
    const buffer = this.take(sizeBytes);
    try {
      return await work(buffer.subarray(0, sizeBytes));
    } finally {
      this.giveBack(buffer);
    }
  }
}
