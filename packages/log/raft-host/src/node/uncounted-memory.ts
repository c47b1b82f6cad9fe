import { allocate } from "./block-pool.ts";

/** Smaller buffers are not worth an entry in the registry. */
const BUFFER_BYTES_MIN = 32 * 1024;

/**
 * Allocates large messages in memory that V8 does not count. V8 collects the whole heap for every
 * 64 MiB of ordinary buffers, and under load that takes a quarter of a broker's processor time. It
 * ignores shared buffers, although it frees them like others. At `limitBytes` of those the buffers
 * are ordinary again, which brings about the next collection.
 */
export class UncountedMemory {
  #usedBytes = 0;
  readonly #registry = new FinalizationRegistry<number>((sizeBytes) => {
    this.#usedBytes -= sizeBytes;
  });

  take(sizeBytes: number, limitBytes: number): Uint8Array {
    const hasRoom = this.#usedBytes + sizeBytes <= limitBytes;
    if (sizeBytes < BUFFER_BYTES_MIN || !hasRoom) return allocate(sizeBytes);
    const buffer = new SharedArrayBuffer(sizeBytes);
    this.#usedBytes += sizeBytes;
    this.#registry.register(buffer, sizeBytes);
    return new Uint8Array(buffer);
  }
}
