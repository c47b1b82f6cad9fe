import { decodeUtf8 } from "@stratalog/base";

/** The bytes are not the message that their header announces. */
export class MalformedMessage extends Error {
  override readonly name = "MalformedMessage";
}

/**
 * Most array elements in one message, by default. It bounds memory: an element can take one byte on
 * the wire and about a hundred when decoded.
 */
const ELEMENTS_MAX = 250_000;
const TWO_32 = 2 ** 32;

/** Reads the primitive values of one message. Throws `MalformedMessage` on a read past its end. */
export class MessageReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  readonly #elementsMax: number;
  #position = 0;
  #elementCount = 0;

  constructor(bytes: Uint8Array, elementsMax = ELEMENTS_MAX) {
    this.#elementsMax = elementsMax;
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  get remaining(): number {
    return this.#bytes.length - this.#position;
  }

  int8(): number {
    return this.#view.getInt8(this.#take(1));
  }

  int16(): number {
    return this.#view.getInt16(this.#take(2));
  }

  int32(): number {
    return this.#view.getInt32(this.#take(4));
  }

  /** Exact up to 2^53; beyond that the nearest number, which is enough for comparisons. */
  int64(): number {
    const position = this.#take(8);
    return this.#view.getInt32(position) * TWO_32 + this.#view.getUint32(position + 4);
  }

  float64(): number {
    return this.#view.getFloat64(this.#take(8));
  }

  /** An unsigned integer of up to 32 bits, seven bits per byte, low bits first. */
  varint(): number {
    let value = 0;
    for (let shift = 0; shift < 35; shift += 7) {
      const byte = this.#view.getUint8(this.#take(1));
      value += (byte & 0x7f) * 2 ** shift;
      if (byte < 0x80) {
        if (value < TWO_32) return value;
        break;
      }
    }
    throw new MalformedMessage("an integer has more than 32 bits");
  }

  /** The next bytes, without a copy. */
  bytes(count: number): Uint8Array {
    const start = this.#take(count);
    return this.#bytes.subarray(start, start + count);
  }

  text(count: number): string {
    return decodeUtf8(this.bytes(count));
  }

  /** Called before an array is read. Throws when `count` elements exceed the message or limit. */
  expectElements(count: number): void {
    this.#elementCount += count;
    if (count > this.remaining || this.#elementCount > this.#elementsMax) {
      throw new MalformedMessage(`an array of ${count} elements does not fit`);
    }
  }

  /** Advances by `count` bytes and returns the position of the first. */
  #take(count: number): number {
    const position = this.#position;
    if (count > this.#bytes.length - position) {
      throw new MalformedMessage(`${count} bytes are missing at byte ${position}`);
    }
    this.#position = position + count;
    return position;
  }
}
