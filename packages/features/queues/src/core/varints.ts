import { assert, ByteReader, ByteWriter, decodeUtf8, encodeUtf8 } from "@stratalog/base";

/** Writes non-negative integers of up to 53 bits as varints, and strings with a length prefix. */
export class VarintWriter {
  readonly #writer = new ByteWriter(64);

  get length(): number {
    return this.#writer.length;
  }

  /** A copy of what was written. */
  toBytes(): Uint8Array {
    return this.#writer.copy();
  }

  number(value: number): this {
    assert(Number.isSafeInteger(value) && value >= 0, "a varint is a whole number");
    this.#writer.varint(value);
    return this;
  }

  flag(value: boolean): this {
    return this.number(value ? 1 : 0);
  }

  text(value: string): this {
    this.#writer.block(encodeUtf8(value));
    return this;
  }
}

/** Reads what `VarintWriter` wrote. The bytes have a checksum, so an overrun is a bug. */
export class VarintReader {
  readonly #reader: ByteReader;

  constructor(bytes: Uint8Array) {
    this.#reader = new ByteReader(bytes);
  }

  get isAtEnd(): boolean {
    return this.#reader.remaining === 0;
  }

  number(): number {
    const value = this.#reader.varint();
    assert(this.#reader.ok, "a varint ends within its bytes");
    return value;
  }

  flag(): boolean {
    return this.number() !== 0;
  }

  text(): string {
    return decodeUtf8(this.#reader.bytes(this.number()));
  }

  /** Reads a count, and then that many items. */
  list<T>(read: () => T): T[] {
    const items: T[] = [];
    for (let left = this.number(); left > 0; left--) items.push(read());
    return items;
  }
}
