/** O_DIRECT moves whole blocks. This size suits disks with sectors of 512 bytes and of 4 KiB. */
export const DIRECT_BLOCK_BYTES = 4096;
const WASM_PAGE_BYTES = 64 * 1024;
const SLAB_BYTES = 256 * 1024;

/**
 * Lends memory that begins at a page boundary, as O_DIRECT demands. The memory of WebAssembly is
 * the only such memory in Node. Pages that were never lent take no RAM.
 */
export class AlignedMemory {
  readonly #sizeBytes: number;
  #free: Buffer[] | undefined;

  constructor(sizeBytes: number) {
    this.#sizeBytes = sizeBytes;
  }

  /** Slabs with `sizeBytes` in all; undefined when too few are free. */
  take(sizeBytes: number): readonly Buffer[] | undefined {
    this.#free ??= allocate(this.#sizeBytes);
    const count = Math.ceil(sizeBytes / SLAB_BYTES);
    if (count > this.#free.length) return undefined;
    const slabs = this.#free.splice(this.#free.length - count);
    return slabs.map((slab, at) => slab.subarray(0, sizeBytes - at * SLAB_BYTES));
  }

  /** Copies parts into slabs, which have the same bytes in all; undefined when too few are free. */
  copy(parts: readonly Uint8Array[]): readonly Uint8Array[] | undefined {
    const slabs = this.take(parts.reduce((sum, part) => sum + part.length, 0));
    if (slabs === undefined) return undefined;
    let filled = 0;
    for (const part of parts) {
      for (let at = 0; at < part.length; ) {
        const start = filled % SLAB_BYTES;
        const piece = part.subarray(at, at + SLAB_BYTES - start);
        // `fill` is a memcpy. `set` copies byte by byte from a peer's message, which is shared memory.
        slabs[Math.floor(filled / SLAB_BYTES)]?.fill(piece, start, start + piece.length);
        at += piece.length;
        filled += piece.length;
      }
    }
    return slabs;
  }

  giveBack(slabs: readonly Uint8Array[]): void {
    for (const { buffer, byteOffset } of slabs) {
      this.#free?.push(Buffer.from(buffer, byteOffset, SLAB_BYTES));
    }
  }
}

/** Node's types lack WebAssembly. */
declare const WebAssembly: {
  readonly Memory: new (size: { readonly initial: number }) => { readonly buffer: ArrayBuffer };
};

/**
 * Memory that begins at a page boundary. Undefined when the process runs without WebAssembly, or
 * its address space is limited.
 */
export function alignedBuffer(sizeBytes: number): ArrayBuffer | undefined {
  try {
    return new WebAssembly.Memory({ initial: Math.ceil(sizeBytes / WASM_PAGE_BYTES) }).buffer;
  } catch {
    return undefined;
  }
}

function allocate(sizeBytes: number): Buffer[] {
  const buffer = alignedBuffer(sizeBytes);
  if (buffer === undefined) return [];
  const length = sizeBytes / SLAB_BYTES;
  return Array.from({ length }, (_, at) => Buffer.from(buffer, at * SLAB_BYTES, SLAB_BYTES));
}
