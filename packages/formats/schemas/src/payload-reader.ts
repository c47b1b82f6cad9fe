/** Reads the numbers and byte strings that Avro and Protobuf have in common. Throws at the end. */
export class PayloadReader {
  readonly #bytes: Uint8Array;
  #position = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get leftBytes(): number {
    return this.#bytes.length - this.#position;
  }

  byte(): number {
    const byte = this.#bytes[this.#position++];
    if (byte === undefined) throw new Error("its bytes end too early");
    return byte;
  }

  /** A view of the next bytes. */
  take(count: number): Uint8Array {
    if (count < 0) throw new Error("it has a negative length");
    if (count > this.leftBytes) throw new Error("its bytes end too early");
    this.#position += count;
    return this.#bytes.subarray(this.#position - count, this.#position);
  }

  /** An unsigned number of up to 64 bits, seven in each byte. */
  varint(): bigint {
    let value = 0n;
    for (let shift = 0n; shift < 64n; shift += 7n) {
      const byte = this.byte();
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80 && value >> 64n === 0n) return value;
    }
    throw new Error("it has a number of more than 64 bits");
  }

  /** A signed varint, whose lowest bit is the sign. */
  zigzag(): bigint {
    const value = this.varint();
    return (value >> 1n) ^ -(value & 1n);
  }
}
