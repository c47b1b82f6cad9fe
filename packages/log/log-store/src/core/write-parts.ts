/** Parts below this size are copied together before they are written. */
const SMALL_PART_BYTES = 2048;

/** Bytes of memory that `WriteParts` needs for a part of this length. */
export function copiedBytes(partBytes: number): number {
  return partBytes < SMALL_PART_BYTES ? partBytes : 0;
}

/** The first `sizeBytes` of some parts, and the rest. Nothing is copied. */
export function splitParts(
  parts: readonly Uint8Array[],
  sizeBytes: number,
): readonly [readonly Uint8Array[], readonly Uint8Array[]] {
  let leftBytes = sizeBytes;
  for (const [at, part] of parts.entries()) {
    if (leftBytes < part.length) {
      return [
        [...parts.slice(0, at), part.subarray(0, leftBytes)],
        [part.subarray(leftBytes), ...parts.slice(at + 1)],
      ];
    }
    leftBytes -= part.length;
  }
  return [parts, []];
}

/**
 * Collects the parts of one vectored write. Consecutive small parts are copied into one, because
 * thousands of tiny parts cost more than the copy. Large parts are not copied.
 */
export class WriteParts {
  /**
   * Memory for the copies: large enough for the `copiedBytes` of every part and for all reserved
   * bytes.
   */
  readonly memory: Uint8Array;
  readonly #parts: Uint8Array[] = [];
  /** `memory[#runStart, #filled)` is the current run: small parts that are not in `#parts` yet. */
  #runStart = 0;
  #filled = 0;

  constructor(memory: Uint8Array) {
    this.memory = memory;
  }

  add(part: Uint8Array): void {
    if (part.length < SMALL_PART_BYTES) {
      this.memory.set(part, this.#filled);
      this.#filled += part.length;
    } else {
      this.#endRun();
      this.#parts.push(part);
    }
  }

  /** Reserves bytes that the caller writes; returns their position in the memory. */
  reserve(sizeBytes: number): number {
    const at = this.#filled;
    this.#filled += sizeBytes;
    return at;
  }

  /** Returns all parts in order. Nothing may be added afterwards. */
  finish(): readonly Uint8Array[] {
    this.#endRun();
    return this.#parts;
  }

  #endRun(): void {
    if (this.#filled > this.#runStart) {
      this.#parts.push(this.memory.subarray(this.#runStart, this.#filled));
    }
    this.#runStart = this.#filled;
  }
}
