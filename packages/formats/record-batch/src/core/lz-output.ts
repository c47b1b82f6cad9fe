/** Shorter copies are faster in a loop. Most copies are short. */
const LOOP_BYTES_MAX = 24;
/** The same for a loop over words. */
const WORDS_BYTES_MAX = 96;

/**
 * Output of a decoder of the LZ77 family: literals from the input, and repetitions of earlier
 * output. It grows up to a limit.
 */
export class LzOutput {
  /** Whether an append was refused because of the limit. */
  isTooLarge = false;
  #bytes: Uint8Array;
  #words: DataView;
  #sizeBytes = 0;
  readonly #maxBytes: number;

  constructor(options: { readonly expectedBytes: number; readonly maxBytes: number }) {
    this.#maxBytes = options.maxBytes;
    this.#bytes = new Uint8Array(Math.min(options.expectedBytes, options.maxBytes));
    this.#words = new DataView(this.#bytes.buffer);
  }

  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Appends `input[from, to)`. False when the input ends before, or at the limit. */
  appendLiteral(input: Uint8Array, from: number, to: number): boolean {
    const at = this.#sizeBytes;
    const length = to - from;
    if (to > input.length || !this.#makeRoom(length)) return false;
    const bytes = this.#bytes;
    if (length > LOOP_BYTES_MAX) bytes.set(input.subarray(from, to), at);
    else for (let index = 0; index < length; index++) bytes[at + index] = input[from + index] ?? 0;
    return true;
  }

  /**
   * Appends `length` bytes of the output, from `distance` bytes before its end. The two ranges may
   * overlap, which repeats a pattern. False when there is no such output, or at the limit.
   */
  appendRepeated(distance: number, length: number): boolean {
    const at = this.#sizeBytes;
    const from = at - distance;
    if (distance === 0 || from < 0 || !this.#makeRoom(length)) return false;
    const bytes = this.#bytes;
    if (length > WORDS_BYTES_MAX && distance >= length) bytes.copyWithin(at, from, from + length);
    else if (distance >= 4 && at + length + 4 <= bytes.length) {
      // The last word may pass the end: the next append overwrites that.
      const words = this.#words;
      for (let index = 0; index < length; index += 4) {
        words.setInt32(at + index, words.getInt32(from + index, true), true);
      }
    } else
      for (let index = 0; index < length; index++) bytes[at + index] = bytes[from + index] ?? 0;
    return true;
  }

  /** The output without unused memory. */
  finish(): Uint8Array {
    const isExact = this.#sizeBytes === this.#bytes.length;
    return isExact ? this.#bytes : this.#bytes.slice(0, this.#sizeBytes);
  }

  /** Extends the output by `length` bytes, which the caller then fills. False at the limit. */
  #makeRoom(length: number): boolean {
    const neededBytes = this.#sizeBytes + length;
    if (neededBytes > this.#bytes.length) {
      if (neededBytes > this.#maxBytes) {
        this.isTooLarge = true;
        return false;
      }
      const capacityBytes = Math.min(Math.max(neededBytes, this.#bytes.length * 2), this.#maxBytes);
      const larger = new Uint8Array(capacityBytes);
      larger.set(this.#bytes.subarray(0, this.#sizeBytes));
      this.#bytes = larger;
      this.#words = new DataView(larger.buffer);
    }
    this.#sizeBytes = neededBytes;
    return true;
  }
}
