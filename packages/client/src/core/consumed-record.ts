import { CodedError, decodeUtf8, decodeUtf8Strict, encodeBase64 } from "@stratalog/base";
import type { ByteViews, RecordCursor, RecordHeader } from "@stratalog/record-batch";
import { checkNull, isNonNull } from "./serdes/non-null.ts";
import type { ByteCopier } from "./byte-copier.ts";
import { copyBytes } from "./copy-bytes.ts";
import { showAs } from "./inspect.ts";
import { isPromiseLike } from "./serdes/json-form.ts";
import type { Origin } from "./origin.ts";
import { toPublicOffset } from "./public-offset.ts";
import { noteReadMark } from "./read-marks.ts";
import { bytesTransferred } from "./transferred-bytes.ts";
import { serdeFor } from "./serdes/per-record.ts";
import { mayKeepBytes, parseJson, type Deserializer, withoutSchemaId } from "./serdes/serde.ts";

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
  /** Set where the records are jobs. */
  readonly jobOrigin?: Origin;
  /**
   * Names the one record whose bytes the application gets as views. All others give copies, because
   * a transfer of a view's buffer would take the bytes of the records around it along.
   */
  lent?: { readonly offset: number } | undefined;
  /** Default: each copy gets a buffer of its own. */
  readonly copier?: ByteCopier;
}

/** What a record takes from the cursor of its batch. */
export type RecordFields = Pick<
  RecordCursor,
  "offset" | "timestampMs" | "keyStart" | "keyLength" | "valueStart" | "valueLength" | "headers"
> & { readonly headerCount?: number; readonly views: ByteViews | Pick<ByteViews, "of"> };

type Field = "key" | "value";

let readInPlace: (record: ConsumedRecord<unknown, unknown>, field: Field) => Uint8Array | null;

/** A record's key or value without a copy, for the SDK's own use. The application must not get it. */
export function bytesInPlace(
  record: ConsumedRecord<unknown, unknown>,
  field: Field,
): Uint8Array | null {
  return readInPlace(record, field);
}

/**
 * A record that was read from a topic.
 *
 * The key and value are decoded each time you access them, so fields that you do not use cost
 * nothing. Their bytes are always a `Buffer`, which may be a view into memory that other records
 * share. Copy them with `new Uint8Array(bytes)` before you keep, change or transfer them.
 *
 * `Null` is `never` if the serde for values comes from {@link nonNull}.
 */
export class ConsumedRecord<Key = Uint8Array, Value = Uint8Array, Null extends null = null> {
  /**
   * The record's time, in milliseconds since 1970. The producer sets it, unless the topic is
   * configured to use the broker's clock.
   */
  readonly timestamp: number;
  /** The same value as `offset`, but as a number instead of a bigint. */
  readonly position: number;
  readonly #origin: RecordOrigin<Key, Value>;
  readonly #views: RecordFields["views"];
  readonly #keyStart: number;
  readonly #keyLength: number;
  readonly #valueStart: number;
  readonly #valueLength: number;
  /** Until their first use only their number, if `#views` can decode them then. */
  #headers: readonly RecordHeader[] | number;
  #copies: { key?: Uint8Array; value?: Uint8Array } | undefined;

  /** Records are created by consumers and replays. Do not call this yourself. */
  constructor(origin: RecordOrigin<Key, Value>, cursor: RecordFields) {
    this.#origin = origin;
    this.timestamp = cursor.timestampMs;
    this.position = cursor.offset;
    this.#views = cursor.views;
    this.#keyStart = cursor.keyStart;
    this.#keyLength = cursor.keyLength;
    this.#valueStart = cursor.valueStart;
    this.#valueLength = cursor.valueLength;
    this.#headers = "headers" in this.#views ? (cursor.headerCount as number) : cursor.headers();
  }

  /** The name of the record's topic. */
  get topic(): string {
    return this.#origin.topic;
  }

  /** The number of the record's partition. */
  get partition(): number {
    return this.#origin.partition;
  }

  /** The record's position in its partition, counted from 0. */
  get offset(): bigint {
    return toPublicOffset(this.position);
  }

  /** The record's headers, in order. A name may occur more than once. */
  get headers(): readonly RecordHeader[] {
    if (typeof this.#headers === "number") this.#headers = this.#decodeHeaders();
    if (this.#valueLength < 0) noteReadMark(this.#headers);
    return this.#headers;
  }

  /**
   * The key, decoded by the reader's serde, or as bytes if there is none. Throws SERDE_FAILED if it
   * cannot be decoded.
   */
  get key(): Key | null {
    const serde = this.#origin.serdes.key;
    // Without a serde the type parameter is its default, bytes.
    return serde === undefined ? (this.keyBytes as Key | null) : this.#decode("key", serde);
  }

  /**
   * The value, decoded by the reader's serde, or as bytes if there is none. It is null for a
   * tombstone. Throws SERDE_FAILED if it cannot be decoded, or is null despite {@link nonNull}.
   */
  get value(): Value | Null {
    const serde = this.#origin.serdes.value;
    return (serde === undefined ? this.valueBytes : this.#decode("value", serde)) as Value | Null;
  }

  /** The raw bytes of the key, or null if the record has no key. */
  get keyBytes(): Uint8Array | null {
    return this.#isLent ? this.#views.of(this.#keyStart, this.#keyLength) : this.#copyOf("key");
  }

  /** The raw bytes of the value, or null for a tombstone. */
  get valueBytes(): Uint8Array | null {
    if (!this.#isLent) return this.#copyOf("value");
    return this.#views.of(this.#valueStart, this.#valueLength);
  }

  /** Returns the key as a UTF-8 string, or null if the record has no key. */
  keyText(): string | null {
    const copy = this.#copyInUse("key");
    return copy ? decodeUtf8(copy) : this.#text(this.#keyStart, this.#keyLength);
  }

  /** Returns the value as a UTF-8 string, or null for a tombstone. Invalid bytes become U+FFFD. */
  text(): string | null {
    const copy = this.#copyInUse("value");
    return copy ? decodeUtf8(copy) : this.#text(this.#valueStart, this.#valueLength);
  }

  /**
   * Parses the value as JSON, skipping a schema registry's prefix if there is one. Returns null for
   * a tombstone, and throws SERDE_FAILED for invalid JSON. The type `T` is not checked.
   */
  json<T = unknown>(): T {
    const views = this.#views;
    const copy = this.#copyInUse("value");
    // Only a value that begins with a zero can have a registry's prefix.
    if (!copy && this.#valueLength > 0 && "text" in views && views.bytes[this.#valueStart] !== 0) {
      this.#checkAttached();
      return parseJson(views.text(this.#valueStart, this.#valueLength)) as T;
    }
    const bytes = copy ?? this.#viewOf("value");
    // The caller names the type; a serde with a validator is the way to have it checked.
    return (bytes === null ? null : parseJson(decodeUtf8(withoutSchemaId(bytes)))) as T;
  }

  /** Returns the last header with this name as a string, or undefined if there is none. */
  header(name: string): string | undefined {
    if (this.#headers === 0) return undefined;
    if (typeof this.#headers === "number" && typeof name === "string") {
      this.#checkAttached();
      return (this.#views as ByteViews).headerText(this.#valueEnd, name);
    }
    const found = this.headers.findLast((header) => header.key === name)?.value;
    return found === undefined || found === null ? undefined : decodeUtf8(found);
  }

  /**
   * Returns a plain object for logging, with the record's location, time, key and value. A key or
   * value that is not valid UTF-8 appears as `{ base64 }`.
   */
  toJSON(): object {
    const { topic, partition, timestamp } = this;
    const offset = this.offset.toString();
    const [key, value] = (["key", "value"] as const).map((field) => {
      const shown = readable(this.#copyInUse(field) ?? this.#viewOf(field));
      return shown === null || typeof shown === "string" ? shown : { base64: encodeBase64(shown) };
    });
    return { topic, partition, offset, timestamp, key, value };
  }

  static {
    readInPlace = (record, field) => record.#viewOf(field);
    // Most fields are getters, which `console.log` would not show.
    showAs(ConsumedRecord, (record) => ({
      topic: record.topic,
      partition: record.partition,
      offset: record.offset,
      timestamp: record.timestamp,
      key: readable(record.keyBytes),
      value: readable(record.valueBytes),
      headers: record.headers.map(({ key, value }) => ({ key, value: readable(value) })),
    }));
  }

  get #valueEnd(): number {
    return this.#valueStart + Math.max(0, this.#valueLength);
  }

  get #isLent(): boolean {
    return this.#origin.lent?.offset === this.position;
  }

  #viewOf(field: Field): Uint8Array | null {
    const length = field === "key" ? this.#keyLength : this.#valueLength;
    if (length < 0) return null;
    this.#checkAttached();
    return this.#views.of(field === "key" ? this.#keyStart : this.#valueStart, length);
  }

  /** The copy that the program has got and may have changed, unless it has transferred it. */
  #copyInUse(field: Field): Uint8Array | undefined {
    const copy = this.#copies?.[field];
    return copy !== undefined && copy.length > 0 ? copy : undefined;
  }

  /** A copy is made once, and again if it has been transferred. */
  #copyOf(field: Field): Uint8Array | null {
    const known = this.#copyInUse(field);
    if (known !== undefined) return known;
    const view = this.#viewOf(field);
    // Without `ByteViews`, the record's bytes are copies already.
    if (view === null || !("bytes" in this.#views)) return view;
    return ((this.#copies ??= {})[field] = this.#copy(view));
  }

  #decodeHeaders(): readonly RecordHeader[] {
    if (this.#headers === 0) return [];
    this.#checkAttached();
    const headers = (this.#views as ByteViews).headers(this.#valueEnd);
    if (this.#isLent) return headers;
    return headers.map(({ key, value }) => ({ key, value: value && this.#copy(value) }));
  }

  #copy(view: Uint8Array): Uint8Array {
    return this.#origin.copier?.copy(view) ?? copyBytes(view);
  }

  /** A detached buffer reads as empty, so texts and headers would be wrong without an error. */
  #checkAttached(): void {
    if ((this.#views as Partial<ByteViews>).bytes?.length === 0) throw bytesTransferred(this);
  }

  #text(start: number, length: number): string | null {
    if (length < 0) return null;
    this.#checkAttached();
    if ("text" in this.#views) return this.#views.text(start, length);
    const bytes = this.#views.of(start, length);
    return bytes === null ? null : decodeUtf8(bytes);
  }

  #decode<T>(what: Field, serde: Deserializer<T>): T | null {
    const needsCopy = !this.#isLent && mayKeepBytes(serde);
    const bytes = needsCopy ? this.#copyOf(what) : (this.#copyInUse(what) ?? this.#viewOf(what));
    try {
      if (bytes === null) return checkNull(null, serde);
      const decoded = serdeFor(serde, this).deserialize(bytes);
      if (!isPromiseLike(decoded)) return checkNull(decoded, serde);
      return this.#checkLater(what, decoded, serde) as T;
    } catch (error) {
      throw this.#failure(what, error);
    }
  }

  /** A method of its own, because V8 allocates a context in each call of one that has closures. */
  #checkLater(what: string, decoded: PromiseLike<unknown>, serde: object): PromiseLike<unknown> {
    const checked = isNonNull(serde) ? decoded.then((each) => checkNull(each, serde)) : decoded;
    return checked.then(undefined, (error: unknown) => {
      throw this.#failure(what, error);
    });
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
