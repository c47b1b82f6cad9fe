import { decodeUtf8, decodeUtf8Strict, encodeUtf8 } from "@stratalog/base";

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const IDLE_BYTES_MAX = 64 * 1024;
/** The escapes of the control characters, as `JSON.stringify` writes them. */
const CONTROL_ESCAPES = Array.from({ length: 0x20 }, (_none, code) =>
  JSON.stringify(String.fromCharCode(code)).slice(1, -1),
);

/**
 * Writes JSON as UTF-8. Records arrive and leave as bytes, and turning them into strings on the way
 * would cost more than everything else in a read.
 */
export class JsonWriter {
  static #idle: JsonWriter | undefined;
  /** This size doubles to a little more than 1 MiB, which a full page needs. */
  #buffer = new Uint8Array(576);
  #length = 0;

  /** The text that a function writes. It reuses a buffer, which a stream needs for each record. */
  static textOf(write: (out: JsonWriter) => void): string {
    const out = JsonWriter.#idle ?? new JsonWriter();
    JsonWriter.#idle = undefined;
    out.cutTo(0);
    write(out);
    if (out.#buffer.length <= IDLE_BYTES_MAX) JsonWriter.#idle = out;
    return out.toString();
  }

  /** What has been written. It is valid until the next write. */
  get written(): Uint8Array {
    return this.#buffer.subarray(0, this.#length);
  }

  get length(): number {
    return this.#length;
  }

  toString(): string {
    return decodeUtf8(this.written);
  }

  /** Forgets all that follows a length. */
  cutTo(length: number): void {
    this.#length = length;
  }

  /** Adds a piece of JSON as it is. */
  text(json: string): void {
    const buffer = this.#reserve(json.length);
    const start = this.#length;
    for (let at = 0; at < json.length; at++) {
      const code = json.charCodeAt(at);
      if (code >= 0x80) return this.bytes(encodeUtf8(json));
      buffer[start + at] = code;
    }
    this.#length += json.length;
  }

  /** Adds a piece of JSON as it is. */
  bytes(json: Uint8Array): void {
    this.#reserve(json.length).set(json, this.#length);
    this.#length += json.length;
  }

  /** Adds bytes as a string. If they are not UTF-8, it returns false, and the caller must cut them off. */
  quoted(bytes: Uint8Array): boolean {
    const { length } = bytes;
    // Each byte has room for a backslash. Only control characters can need more.
    let buffer = this.#reserve(2 * length + 2);
    let end = this.#length;
    buffer[end++] = QUOTE;
    let allBits = 0;
    for (let at = 0; at < length;) {
      const byte = bytes[at++] as number;
      allBits |= byte;
      if (byte >= 0x20) {
        if (byte === QUOTE || byte === BACKSLASH) buffer[end++] = BACKSLASH;
        buffer[end++] = byte;
        continue;
      }
      this.#length = end;
      this.text(CONTROL_ESCAPES[byte] as string);
      buffer = this.#reserve(2 * (length - at) + 1);
      end = this.#length;
    }
    buffer[end++] = QUOTE;
    this.#length = end;
    return allBits < 0x80 || decodeUtf8Strict(bytes) !== undefined;
  }

  #reserve(count: number): Uint8Array {
    const needed = this.#length + count;
    if (needed <= this.#buffer.length) return this.#buffer;
    const larger = new Uint8Array(Math.max(needed, 2 * this.#buffer.length));
    larger.set(this.written);
    return (this.#buffer = larger);
  }
}
