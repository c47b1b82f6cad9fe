import { closeSync, constants, openSync, readSync } from "node:fs";
import { alignUp } from "../../../core/bytes.ts";
import type { Block } from "../../../ports/compaction-filter.ts";
import { alignedBuffer, DIRECT_BLOCK_BYTES } from "../aligned-memory.ts";
import { mapError } from "./file-calls.ts";
import { CAN_SKIP_CACHE } from "./node-file-handle.ts";

/**
 * Reads blocks in the calling thread, so that the reads have its priority and wake no other thread.
 * They bypass the page cache where they can: a round would push out what consumers read.
 */
export class BlockingReader {
  #memory = new Uint8Array(0);
  #isDirect = CAN_SKIP_CACHE;

  /** A `BlockReader`. */
  read(block: Block): Uint8Array {
    try {
      return this.#read(block);
    } catch (error) {
      const failure = mapError(error, "read", block.path);
      // EINVAL: the file system refuses O_DIRECT, or the memory is not aligned.
      if (failure.code !== "EINVAL" || !this.#isDirect) throw failure;
      this.#isDirect = false;
      return this.read(block);
    }
  }

  #read({ path, position, endPosition }: Block): Uint8Array {
    const start = position - (position % DIRECT_BLOCK_BYTES);
    const sizeBytes = alignUp(endPosition, DIRECT_BLOCK_BYTES) - start;
    if (this.#memory.length < sizeBytes) {
      // Blocks differ in size, so new memory has room for larger ones.
      this.#memory = new Uint8Array(alignedBuffer(2 * sizeBytes) ?? new ArrayBuffer(2 * sizeBytes));
    }
    const { O_RDONLY, O_NOFOLLOW, O_DIRECT } = constants;
    const fd = openSync(path, O_RDONLY | O_NOFOLLOW | (this.#isDirect ? O_DIRECT : 0));
    try {
      let filled = 0;
      while (start + filled < endPosition) {
        const count = readSync(fd, this.#memory, filled, sizeBytes - filled, start + filled);
        if (count === 0) break;
        filled += count;
      }
      return this.#memory.subarray(position - start, Math.min(filled, endPosition - start));
    } finally {
      closeSync(fd);
    }
  }
}
