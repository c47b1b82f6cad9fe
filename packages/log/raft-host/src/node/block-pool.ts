import type { CopyMemory } from "../ports/peer-link.ts";

/** Fits the largest message of a log copy: 4 MiB of a segment, and the headers. */
export const BLOCK_BYTES = 4 * 1024 * 1024 + 64;
/** Smaller messages would waste a block. */
const POOLED_BYTES_MIN = 16 * 1024;
const FREE_BLOCKS_MAX = 8;

/** Allocates a plain Uint8Array: its slice() copies, while a Buffer's slice() is a view. */
export function allocate(sizeBytes: number): Uint8Array {
  return new Uint8Array(Buffer.allocUnsafeSlow(sizeBytes).buffer);
}

/**
 * Reuses the message buffers of the copy lanes: the connections that carry segments to new
 * replicas. V8 collects the whole heap for every 64 MiB of new buffers, and producers wait
 * meanwhile. A block that is never given back is garbage-collected.
 */
export class BlockPool implements CopyMemory {
  readonly #free: ArrayBufferLike[] = [];
  readonly #lent = new WeakSet<ArrayBufferLike>();

  take(sizeBytes: number): Uint8Array {
    if (sizeBytes < POOLED_BYTES_MIN || sizeBytes > BLOCK_BYTES) return allocate(sizeBytes);
    const block = this.#free.pop() ?? allocate(BLOCK_BYTES).buffer;
    this.#lent.add(block);
    return new Uint8Array(block, 0, sizeBytes);
  }

  giveBack({ buffer }: Uint8Array): void {
    if (this.#lent.delete(buffer) && this.#free.length < FREE_BLOCKS_MAX) this.#free.push(buffer);
  }
}
