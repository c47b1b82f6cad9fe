import { CodedError, decodeBase64, decodeUtf8, encodeUtf8 } from "@stratalog/base";
import { noteReadMark } from "../../core/read-marks.ts";
import { parseJson, withoutSchemaId } from "../../core/serdes/serde.ts";

/** A record as the gateway writes it with `format=text`. */
export interface RecordAnswer {
  readonly partition: number;
  readonly offset: string;
  readonly timestamp: number;
  readonly revision?: string;
  readonly key?: string | null;
  readonly keyBase64?: string;
  readonly text?: string;
  readonly base64?: string;
  readonly headers: readonly { key: string; value?: string | null; base64?: string }[];
}

/** A record that was read through the gateway. Its key, value and headers are exactly as stored. */
export class HttpRecord {
  /** The name of the record's topic. */
  readonly topic: string;
  /** The number of the record's partition. */
  readonly partition: number;
  /** The record's position in its partition, counted from 0. */
  readonly offset: bigint;
  /** The record's time, in milliseconds since 1970. */
  readonly timestamp: number;
  readonly #answer: RecordAnswer;

  /** @internal */
  constructor(topic: string, answer: RecordAnswer) {
    this.topic = topic;
    this.partition = answer.partition;
    this.offset = BigInt(answer.offset);
    this.timestamp = answer.timestamp;
    this.#answer = answer;
  }

  /** The bytes of the key, or null if the record has no key. */
  get keyBytes(): Uint8Array | null {
    return bytesOf(this.#answer.key, this.#answer.keyBase64);
  }

  /** The bytes of the value, or null for a tombstone. */
  get valueBytes(): Uint8Array | null {
    return bytesOf(this.#answer.text, this.#answer.base64);
  }

  /** The record's headers, in order. A name may occur more than once. */
  get headers(): readonly { readonly key: string; readonly value: Uint8Array | null }[] {
    const headers = this.#answer.headers.map(({ key, value, base64 }) => ({
      key,
      value: bytesOf(value, base64),
    }));
    noteReadMark(headers);
    return headers;
  }

  /** Returns the key as a UTF-8 string, or null if the record has no key. */
  keyText(): string | null {
    return this.#answer.key ?? textOf(this.keyBytes);
  }

  /** Returns the value as a UTF-8 string, or null for a tombstone. Invalid bytes become U+FFFD. */
  text(): string | null {
    return this.#answer.text ?? textOf(this.valueBytes);
  }

  /**
   * Parses the value as JSON, skipping a schema registry's prefix if there is one. Returns null for
   * a tombstone, and throws SERDE_FAILED for invalid JSON. The type `T` is not checked.
   */
  json<T = unknown>(): T {
    try {
      return storedJsonOf(this.#answer) as T;
    } catch (cause) {
      const { topic, partition, offset } = this;
      const message = `value of ${topic}/${partition} at ${offset}: ${CodedError.from(cause).message}`;
      const details = { topic, partition, offset: Number(offset) };
      throw new CodedError("SERDE_FAILED", message, { cause, details });
    }
  }

  /** Returns the last header with this name as a string, or undefined if there is none. */
  header(name: string): string | undefined {
    return textOf(this.headers.findLast(({ key }) => key === name)?.value ?? null) ?? undefined;
  }

  /** Returns the record as the gateway has written it, with its topic. */
  toJSON(): object {
    return { topic: this.topic, ...this.#answer };
  }
}

/** The JSON in a record's value or a job's result; null if that has no bytes. */
export function storedJsonOf({ text, base64 }: Pick<RecordAnswer, "text" | "base64">): unknown {
  // Only a value that begins with a zero can have a registry's prefix.
  if (text !== undefined && !text.startsWith("\0")) return parseJson(text);
  const bytes = bytesOf(text, base64);
  return bytes === null ? null : parseJson(decodeUtf8(withoutSchemaId(bytes)));
}

/** An answer with its offset as a bigint, as in the SDK. `JSON.stringify` still works on it. */
export function withOffset<Result extends { readonly offset: bigint }>(answer: unknown): Result {
  const fields = answer as { readonly offset: string };
  const result = { ...fields, offset: BigInt(fields.offset) };
  return Object.defineProperty(result, "toJSON", { value: () => fields }) as Result;
}

function bytesOf(text: string | null | undefined, base64: string | undefined): Uint8Array | null {
  if (base64 !== undefined) return decodeBase64(base64) ?? null;
  return typeof text === "string" ? encodeUtf8(text) : null;
}

function textOf(bytes: Uint8Array | null): string | null {
  return bytes === null ? null : decodeUtf8(bytes);
}
