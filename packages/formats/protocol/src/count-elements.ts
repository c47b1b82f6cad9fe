import { present } from "@stratalog/base";
import { DECLARATIONS } from "./gen/declarations.ts";

interface Field {
  readonly wireType: number;
  readonly isList: boolean;
  readonly is64Bit: boolean;
  readonly message: Layout | undefined;
}

/** The fields of a message by their numbers. */
export type Layout = ReadonlyMap<number, Field>;

const [VARINT, FIXED_64, DELIMITED, FIXED_32] = [0, 1, 2, 5] as const;

/** No message of the contract contains itself, so this ends. */
export function layoutOf(message: string): Layout {
  const fields = present(DECLARATIONS[message]?.fields, "a message of the contract");
  return new Map(
    Object.values(fields).map(({ id, rule, type }) => [
      id,
      {
        wireType: wireTypeOf(type),
        isList: rule === "repeated",
        is64Bit: type.endsWith("64"),
        message: isMessage(type) ? layoutOf(type) : undefined,
      },
    ]),
  );
}

function isMessage(type: string): boolean {
  return DECLARATIONS[type]?.fields !== undefined;
}

function wireTypeOf(type: string): number {
  if (isMessage(type) || type === "string" || type === "bytes") return DELIMITED;
  if (/^(?:double|s?fixed64)$/.test(type)) return FIXED_64;
  return /^(?:float|s?fixed32)$/.test(type) ? FIXED_32 : VARINT;
}

/**
 * Counts what decoding a message would create, and stops once the count is above `max`. A scalar in
 * a list is one element. An inner message is one for each of its fields, because absent fields get
 * their defaults.
 *
 * Throws for malformed bytes. That includes some that protobufjs accepts but reads differently from
 * the specification, because a list could hide in them.
 */
export function countElements(layout: Layout, bytes: Uint8Array, max: number): number {
  const counter = new ElementCounter(bytes, max);
  counter.readMessage(layout, bytes.length);
  return counter.count;
}

class ElementCounter {
  count = 0;
  readonly #bytes: Uint8Array;
  readonly #max: number;
  #position = 0;

  constructor(bytes: Uint8Array, max: number) {
    this.#bytes = bytes;
    this.#max = max;
  }

  readMessage(layout: Layout, end: number): void {
    while (this.#hasMore(end)) {
      const tag = this.#readVarint(false);
      const field = layout.get(tag >>> 3);
      if (field === undefined) this.#skip(tag & 7, true);
      else this.#readField(field, tag & 7);
    }
  }

  #readField({ wireType, isList, is64Bit, message }: Field, sentType: number): void {
    if (sentType !== wireType) {
      const isPacked = isList && sentType === DELIMITED;
      if (!isPacked) this.#fail("a wrong wire type");
      for (const end = this.#readEnd(); this.#hasMore(end); this.count++) {
        this.#skip(wireType, is64Bit);
      }
    } else if (message === undefined) {
      if (isList) this.count++;
      this.#skip(wireType, is64Bit);
    } else {
      this.count += Math.max(1, message.size);
      this.readMessage(message, this.#readEnd());
    }
  }

  #hasMore(end: number): boolean {
    if (this.#position > end) this.#fail("a field that ends after its message");
    return this.#position < end && this.count <= this.#max;
  }

  #skip(wireType: number, is64Bit: boolean): void {
    if (wireType === VARINT) this.#readVarint(is64Bit);
    else if (wireType === DELIMITED) this.#position = this.#readEnd();
    else if (wireType === FIXED_64) this.#position += 8;
    else if (wireType === FIXED_32) this.#position += 4;
    else this.#fail("an unknown wire type");
  }

  #readEnd(): number {
    const sizeBytes = this.#readVarint(false);
    return this.#position + sizeBytes;
  }

  /** Returns the low 32 bits. A 32-bit number has up to five bytes, or ten if it is negative. */
  #readVarint(is64Bit: boolean): number {
    let value = 0;
    for (let index = 0; index < 10; index++) {
      const byte = this.#bytes[this.#position++] ?? this.#fail("an early end");
      if (index < 5) value |= (byte & 0x7f) << (7 * index);
      if (byte >= 0x80) continue;
      if (is64Bit || index < 5 || index === 9) return value >>> 0;
      break;
    }
    return this.#fail("a number that is too long");
  }

  #fail(problem: string): never {
    throw new Error(`${problem} at byte ${this.#position}`);
  }
}
