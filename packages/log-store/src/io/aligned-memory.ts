const WASM_PAGE_BYTES = 64 * 1024;
const SLAB_BYTES = 256 * 1024;

/**
 * Lends memory that begins at a page boundary, as O_DIRECT demands. The memory of WebAssembly is
 * the only such memory in Node. Pages that were never lent take no RAM. Created by
 * `NodeFileSystem`.
 */
export class AlignedMemory {
  readonly #sizeBytes: number;
  #free: Uint8Array[] | undefined;

  constructor(sizeBytes: number) {
    this.#sizeBytes = sizeBytes;
  }

  /** Copies parts into slabs, which have the same bytes in all; undefined when too few are free. */
  copy(parts: readonly Uint8Array[]): readonly Uint8Array[] | undefined {
    this.#free ??= allocate(this.#sizeBytes);
    const sizeBytes = parts.reduce((sum, part) => sum + part.length, 0);
    const count = Math.ceil(sizeBytes / SLAB_BYTES);
    if (count > this.#free.length) return undefined;
    const slabs = this.#free.splice(this.#free.length - count);
    let filled = 0;
    for (const part of parts) {
      for (let at = 0; at < part.length; ) {
        const start = filled % SLAB_BYTES;
        const piece = part.subarray(at, at + SLAB_BYTES - start);
        slabs[Math.floor(filled / SLAB_BYTES)]?.set(piece, start);
        at += piece.length;
        filled += piece.length;
      }
    }
    return slabs.map((slab, at) => slab.subarray(0, sizeBytes - at * SLAB_BYTES));
  }

  giveBack(slabs: readonly Uint8Array[]): void {
    for (const { buffer, byteOffset } of slabs) {
      this.#free?.push(new Uint8Array(buffer, byteOffset, SLAB_BYTES));
    }
  }
}

/** Node's types lack WebAssembly. */
declare const WebAssembly: {
  readonly Memory: new (size: { readonly initial: number }) => { readonly buffer: ArrayBuffer };
};

function allocate(sizeBytes: number): Uint8Array[] {
  try {
    const { buffer } = new WebAssembly.Memory({ initial: sizeBytes / WASM_PAGE_BYTES });
    const length = sizeBytes / SLAB_BYTES;
    return Array.from({ length }, (_, at) => new Uint8Array(buffer, at * SLAB_BYTES, SLAB_BYTES));
  } catch {
    // The process runs without WebAssembly, or its address space is limited.
    return [];
  }
}
