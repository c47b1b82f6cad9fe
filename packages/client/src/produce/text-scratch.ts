const SCRATCH_BYTES = 64 * 1024;
/** Shorter texts use Buffer's pool, which is equally fast for them. */
const SHORT_CHARACTERS = 100;
/** Up to this length a loop copies ASCII faster than a call into Node encodes it. */
const LOOP_CHARACTERS = 48;
/** UTF-8 takes at most this many bytes per UTF-16 unit. */
const BYTES_PER_UNIT_MAX = 3;

/**
 * Encodes texts as UTF-8 into reusable memory, because allocating memory for each text costs more
 * than encoding it. The bytes are valid until `reset`.
 */
export class TextScratch {
  readonly #bytes = Buffer.allocUnsafeSlow(SCRATCH_BYTES);
  #used = 0;
  /** Views of the first bytes, by their length: a new view costs more than a short key. */
  readonly #views = Array.from({ length: LOOP_CHARACTERS }, (_, end) =>
    this.#bytes.subarray(0, end),
  );

  encode(text: string): Uint8Array {
    const view = this.#used === 0 ? this.#views[text.length] : undefined;
    if (view !== undefined && copyAscii(text, view)) {
      this.#used = text.length;
      return view;
    }
    const neededBytes = text.length * BYTES_PER_UNIT_MAX;
    if (text.length < SHORT_CHARACTERS || neededBytes > SCRATCH_BYTES - this.#used) {
      return Buffer.from(text, "utf8");
    }
    const start = this.#used;
    this.#used += this.#bytes.write(text, start, "utf8");
    return this.#bytes.subarray(start, this.#used);
  }

  reset(): void {
    this.#used = 0;
  }
}

/** False when the text has other characters. */
function copyAscii(text: string, target: Uint8Array): boolean {
  let bits = 0;
  for (let at = 0; at < text.length; at++) {
    const unit = text.charCodeAt(at);
    target[at] = unit;
    bits |= unit;
  }
  return bits < 0x80;
}
