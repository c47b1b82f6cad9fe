const VARINT_CONTINUES = 0x80;
const VARINT_BITS = 0x7f;
const VARINT_RANGE = 0x80;
/** A number below 2^53 takes at most eight groups of seven bits. */
const VARINT_LENGTH_MAX = 8;
const EMPTY = new Uint8Array(0);

/**
 * Reads the output of a ByteWriter. A read past the end or of a malformed number does not throw. It
 * returns 0 or no bytes and sets `ok` to false for good, so that a decoder checks once at the end.
 */
export class ByteReader {
  readonly #bytes: Uint8Array;
  #position: number;
  #ok = true;

  constructor(bytes: Uint8Array, position: number = 0) {
    this.#bytes = bytes;
    this.#position = position;
  }

  get ok(): boolean {
    return this.#ok;
  }

  get position(): number {
    return this.#position;
  }

  get remaining(): number {
    return this.#bytes.length - this.#position;
  }

  uint8(): number {
    if (this.remaining < 1) return this.#fail();
    return this.#bytes[this.#position++] ?? 0;
  }

  varint(): number {
    let value = 0;
    let scale = 1;
    for (let i = 0; i < VARINT_LENGTH_MAX; i++) {
      const byte = this.uint8();
      value += (byte & VARINT_BITS) * scale;
      if (byte < VARINT_CONTINUES) return Number.isSafeInteger(value) ? value : this.#fail();
      scale *= VARINT_RANGE;
    }
    return this.#fail();
  }

  /** A view of the next `count` bytes. */
  bytes(count: number): Uint8Array {
    if (count > this.remaining) {
      this.#fail();
      return EMPTY;
    }
    const view = this.#bytes.subarray(this.#position, this.#position + count);
    this.#position += count;
    return view;
  }

  /** The counterpart of the writer's `block`. */
  block(): Uint8Array {
    return this.bytes(this.varint());
  }

  /** Moves to where another decoder stopped. */
  skipTo(position: number): void {
    if (position < this.#position || position > this.#bytes.length) this.#fail();
    else this.#position = position;
  }

  #fail(): number {
    this.#ok = false;
    return 0;
  }
}

const INITIAL_BYTES = 256;
/** V8 keeps arrays up to this size in its heap. A view moves one out, which costs more than a copy. */
const IN_HEAP_BYTES_MAX = 64;

/**
 * Appends numbers and bytes to one growing buffer. Varints are unsigned LEB128 of whole numbers
 * below 2^53.
 */
export class ByteWriter {
  #bytes: Uint8Array;
  #length = 0;

  constructor(initialBytes: number = INITIAL_BYTES) {
    this.#bytes = new Uint8Array(initialBytes);
  }

  get length(): number {
    return this.#length;
  }

  uint8(value: number): this {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
    return this;
  }

  varint(value: number): this {
    this.#reserve(8);
    let rest = value;
    // Division instead of shifts: shifts would cut the number to 32 bits.
    while (rest >= VARINT_RANGE) {
      this.#bytes[this.#length++] = (rest & VARINT_BITS) | VARINT_CONTINUES;
      rest = Math.floor(rest / VARINT_RANGE);
    }
    this.#bytes[this.#length++] = rest;
    return this;
  }

  bytes(value: Uint8Array): this {
    this.#reserve(value.byteLength);
    this.#bytes.set(value, this.#length);
    this.#length += value.byteLength;
    return this;
  }

  /** The length as a varint, then the bytes. */
  block(value: Uint8Array): this {
    return this.varint(value.byteLength).bytes(value);
  }

  /** A copy of the bytes written so far. */
  copy(): Uint8Array {
    return this.#bytes.slice(0, this.#length);
  }

  /** The written bytes. It may be a view: the writer must not be used afterwards. */
  finish(): Uint8Array {
    if (this.#bytes.length <= IN_HEAP_BYTES_MAX) return this.copy();
    return this.#bytes.subarray(0, this.#length);
  }

  #reserve(count: number): void {
    const needed = this.#length + count;
    if (needed <= this.#bytes.length) return;
    const grown = new Uint8Array(Math.max(needed, this.#bytes.length * 2));
    grown.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = grown;
  }
}
