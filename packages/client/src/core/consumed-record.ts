import { CodedError, decodeUtf8, decodeUtf8Strict, encodeBase64 } from "@stratalog/base";
import type { RecordCursor, RecordHeader } from "@stratalog/record-batch";
import { showAs } from "./inspect.ts";
import { isPromiseLike } from "./json-form.ts";
import { toPublicOffset } from "./public-offset.ts";
import { serdeFor } from "./per-record.ts";
import { parseJson, type Deserializer, withoutSchemaId } from "./serde.ts";

/** How a consumer turns bytes into keys and values; without a serde they are bytes. */
export interface ConsumerSerdes<Key, Value> {
  readonly key: Deserializer<Key> | undefined;
  readonly value: Deserializer<Value> | undefined;
}

/** Where the records of a batch come from, and how they are read. Shared by all of them. */
export interface RecordOrigin<Key, Value> {
  readonly topic: string;
  readonly partition: number;
  readonly serdes: ConsumerSerdes<Key, Value>;
}

/** What a record takes from the cursor of its batch. */
type RecordFields = Pick<
  RecordCursor,
  "offset" | "timestampMs" | "keyStart" | "keyLength" | "valueStart" | "valueLength" | "headers"
> & { readonly views: Pick<RecordCursor["views"], "of"> };

/**
 * A record that was read. Key and value are decoded on each access, so an unread one costs nothing.
 * Their bytes are views that keep the whole batch in memory: copy them to keep them for long.
 */
export class ConsumedRecord<Key = Uint8Array, Value = Uint8Array> {
  /** Milliseconds since 1970: the producer's clock, or the broker's when the topic says so. */
  readonly timestamp: number;
  /** The offset as a plain number: the same as `offset`, for arithmetic. */
  readonly position: number;
  readonly #origin: RecordOrigin<Key, Value>;
  readonly #views: RecordFields["views"];
  readonly #keyStart: number;
  readonly #keyLength: number;
  readonly #valueStart: number;
  readonly #valueLength: number;
  readonly #headers: readonly RecordHeader[];

  constructor(origin: RecordOrigin<Key, Value>, cursor: RecordFields) {
    this.#origin = origin;
    this.timestamp = cursor.timestampMs;
    this.position = cursor.offset;
    this.#views = cursor.views;
    this.#keyStart = cursor.keyStart;
    this.#keyLength = cursor.keyLength;
    this.#valueStart = cursor.valueStart;
    this.#valueLength = cursor.valueLength;
    this.#headers = cursor.headers();
  }

  /** Name of its topic. */
  get topic(): string {
    return this.#origin.topic;
  }

  /** Number of its partition. */
  get partition(): number {
    return this.#origin.partition;
  }

  /** Its place in the partition, from 0. */
  get offset(): bigint {
    return toPublicOffset(this.position);
  }

  /** Headers in their order; a name may occur several times. */
  get headers(): readonly RecordHeader[] {
    return this.#headers;
  }

  /** The key through the consumer's serde; as bytes without one. Throws SERDE_FAILED. */
  get key(): Key | null {
    return this.#decode("key", this.keyBytes, this.#origin.serdes.key);
  }

  /** The value through the consumer's serde; as bytes without one. Throws SERDE_FAILED. */
  get value(): Value | null {
    return this.#decode("value", this.valueBytes, this.#origin.serdes.value);
  }

  /** The key as it was sent; null for none. A view of the batch. */
  get keyBytes(): Uint8Array | null {
    return this.#views.of(this.#keyStart, this.#keyLength);
  }

  /** The value as it was sent; null for a deletion. A view of the batch. */
  get valueBytes(): Uint8Array | null {
    return this.#views.of(this.#valueStart, this.#valueLength);
  }

  /** The key as UTF-8 text; null for a null key. */
  keyText(): string | null {
    const bytes = this.keyBytes;
    return bytes === null ? null : decodeUtf8(bytes);
  }

  /** The value as UTF-8 text, with U+FFFD for bytes that are none; null for a null value. */
  text(): string | null {
    const bytes = this.valueBytes;
    return bytes === null ? null : decodeUtf8(bytes);
  }

  /**
   * The value parsed as JSON, also behind a schema registry's id; null for a null value. Throws
   * SERDE_FAILED. The type is not checked.
   */
  json<T = unknown>(): T {
    const bytes = this.valueBytes;
    // The caller names the type; a serde with a validator is the way to have it checked.
    return (bytes === null ? null : parseJson(decodeUtf8(withoutSchemaId(bytes)))) as T;
  }

  /** The last header of a name as text; undefined when there is none. */
  header(name: string): string | undefined {
    const found = this.#headers.findLast((header) => header.key === name)?.value;
    return found === undefined || found === null ? undefined : decodeUtf8(found);
  }

  /** For logs: place, time, key and value; the last two as text, or else as `{ base64 }`. */
  toJSON(): object {
    const { topic, partition, timestamp } = this;
    const offset = this.offset.toString();
    const [key, value] = [this.keyBytes, this.valueBytes].map((bytes) => {
      const shown = readable(bytes);
      return shown === null || typeof shown === "string" ? shown : { base64: encodeBase64(shown) };
    });
    return { topic, partition, offset, timestamp, key, value };
  }

  static {
    // Most fields are getters, which `console.log` would not show.
    showAs(ConsumedRecord, (record) => ({
      topic: record.topic,
      partition: record.partition,
      offset: record.offset,
      timestamp: record.timestamp,
      key: readable(record.keyBytes),
      value: readable(record.valueBytes),
      headers: record.#headers.map(({ key, value }) => ({ key, value: readable(value) })),
    }));
  }

  #decode<T>(what: string, bytes: Uint8Array | null, serde: Deserializer<T> | undefined): T | null {
    if (bytes === null) return null;
    // Without a serde the type parameter is its default, bytes.
    if (serde === undefined) return bytes as T;
    try {
      const decoded = serdeFor(serde, this).deserialize(bytes);
      if (!isPromiseLike(decoded)) return decoded;
      // The serde's promise, with a failure that names the record.
      return decoded.then(undefined, (error: unknown) => {
        throw this.#failure(what, error);
      }) as T;
    } catch (error) {
      throw this.#failure(what, error);
    }
  }

  #failure(what: string, cause: unknown): CodedError {
    const { topic, partition, position: offset } = this;
    const message = `${what} of ${topic}/${partition} at ${offset}: ${String(cause)}`;
    return new CodedError("SERDE_FAILED", message, {
      cause,
      details: { topic, partition, offset },
    });
  }
}

/** Text where the bytes are text. */
function readable(bytes: Uint8Array | null): string | Uint8Array | null {
  return bytes === null ? null : (decodeUtf8Strict(bytes) ?? bytes);
}
