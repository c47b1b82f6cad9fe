import { encodeUtf8, type Random } from "@stratalog/base";
import type { Api } from "../api.ts";
import { MalformedMessage, MessageReader } from "../schema/message-reader.ts";
import { MessageWriter } from "../schema/message-writer.ts";

const ATTEMPTS = 1_000;

/** The body of a request with arbitrary values that the API's table allows. */
export function drawnRequest(api: Api, version: number, random: Random): Uint8Array {
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const reader = new DrawingReader(random);
    try {
      api.readRequest(reader, version);
      return reader.message();
    } catch (error) {
      // The draw has null or a tagged field where there may be none.
      if (!(error instanceof MalformedMessage)) throw error;
    }
  }
  throw new Error(`no request of ${api.name} ${version} in ${ATTEMPTS} draws`);
}

/**
 * Draws each value that it is asked for and writes it down: when a table has read a message from
 * it, what was written is that message. Numbers are small, because any may be a length.
 */
class DrawingReader extends MessageReader {
  readonly #random: Random;
  readonly #writer = new MessageWriter();

  constructor(random: Random) {
    super(new Uint8Array(0));
    this.#random = random;
  }

  message(): Uint8Array {
    const message = new Uint8Array(this.#writer.size);
    let position = 0;
    for (const piece of this.#writer.finish()) {
      message.set(piece, position);
      position += piece.length;
    }
    return message;
  }

  override int8(): number {
    const value = this.#small(-1);
    this.#writer.int8(value);
    return value;
  }

  override int16(): number {
    const value = this.#small(-1);
    this.#writer.int16(value);
    return value;
  }

  override int32(): number {
    const value = this.#small(-1);
    this.#writer.int32(value);
    return value;
  }

  override int64(): number {
    const value = this.#random.uint32() * 1_000 - 1;
    this.#writer.int64(value);
    return value;
  }

  override float64(): number {
    const value = this.#random.uint32() / 4;
    this.#writer.float64(value);
    return value;
  }

  override varint(): number {
    const value = this.#small(0);
    this.#writer.varint(value);
    return value;
  }

  override bytes(count: number): Uint8Array {
    const value = this.#random.bytes(count);
    this.#writer.bytes(value);
    return value;
  }

  override text(count: number): string {
    const value = "orders".slice(0, count);
    this.#writer.bytes(encodeUtf8(value));
    return value;
  }

  override expectElements(): void {}

  /** Seldom the length of null, else up to three more than that of an empty text. */
  #small(lengthOfNull: number): number {
    return this.#random.below(40) === 0 ? lengthOfNull : lengthOfNull + 1 + this.#random.below(4);
  }
}
