/** O_DIRECT moves whole blocks. This size suits disks with sectors of 512 bytes and of 4 KiB. */
export const DIRECT_BLOCK_BYTES = 4096;
const WASM_PAGE_BYTES = 64 * 1024;
const SLAB_BYTES = 256 * 1024;
/** Up to this size, the views and native calls of `copyLarge` cost more than they save. */
const SMALL_COPY_BYTES = 16 * 1024;

/**
 * Lends memory that begins at a page boundary, as O_DIRECT demands. The memory of WebAssembly is
 * the only such memory in Node. Pages that were never lent take no RAM.
 */
export class AlignedMemory {
  readonly #sizeBytes: number;
  #buffer: ArrayBuffer | undefined;
  /** Where the free slabs begin. */
  readonly #free: number[] = [];

  constructor(sizeBytes: number) {
    this.#sizeBytes = sizeBytes;
  }

  /** Slabs with `sizeBytes` in all; undefined when too few are free. */
  take(sizeBytes: number): readonly Buffer[] | undefined {
    const buffer = (this.#buffer ??= this.#allocate());
    if (sizeBytes > this.#free.length * SLAB_BYTES) return undefined;
    const slabs: Buffer[] = [];
    for (let restBytes = sizeBytes; restBytes > 0; restBytes -= SLAB_BYTES) {
      slabs.push(Buffer.from(buffer, this.#free.pop(), Math.min(restBytes, SLAB_BYTES)));
    }
    return slabs;
  }

  /** Copies parts into slabs, which have the same bytes in all; undefined when too few are free. */
  copy(parts: readonly Uint8Array[]): readonly Uint8Array[] | undefined {
    const slabs = this.take(parts.reduce((sum, part) => sum + part.length, 0));
    if (slabs === undefined) return undefined;
    const first = slabs[0];
    if (first !== undefined && first.length <= SMALL_COPY_BYTES) copySmall(parts, first);
    else copyLarge(parts, slabs);
    return slabs;
  }

  giveBack(slabs: readonly Uint8Array[]): void {
    for (const { byteOffset } of slabs) this.#free.push(byteOffset);
  }

  #allocate(): ArrayBuffer {
    const buffer = alignedBuffer(this.#sizeBytes) ?? new ArrayBuffer(0);
    for (let at = 0; at + SLAB_BYTES <= buffer.byteLength; at += SLAB_BYTES) this.#free.push(at);
    return buffer;
  }
}

function copySmall(parts: readonly Uint8Array[], slab: Uint8Array): void {
  let filled = 0;
  for (const part of parts) {
    slab.set(part, filled);
    filled += part.length;
  }
}

function copyLarge(parts: readonly Uint8Array[], slabs: readonly Buffer[]): void {
  let filled = 0;
  for (const part of parts) {
    for (let at = 0; at < part.length;) {
      const start = filled % SLAB_BYTES;
      const piece = part.subarray(at, at + SLAB_BYTES - start);
      // `fill` is a memcpy. `set` copies byte by byte from a peer's message, which is shared memory.
      slabs[Math.floor(filled / SLAB_BYTES)]?.fill(piece, start, start + piece.length);
      at += piece.length;
      filled += piece.length;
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
