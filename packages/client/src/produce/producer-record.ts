import { CodedError, encodeUtf8, looksLikeSeconds } from "@stratalog/base";
import {
  BATCH_RECORDS_MAX,
  isTimestampMs,
  MESSAGE_ID_BYTES_MAX,
  RECORD_HEADERS_MAX,
  type RecordHeader,
  type RecordInput,
  withMessageId,
} from "@stratalog/record-batch";
import { withBufferValues } from "../runtime/as-buffer.ts";
import { hidesContent } from "../core/serdes/json-form.ts";
import { isReadMark, noteReadMark } from "../core/read-marks.ts";
import { isReadRecord } from "../core/read-record.ts";
import { fromPublicTime, invalidTime, type PointInTime } from "../core/public-time.ts";
import { checkKey, type Serializer } from "../core/serdes/serde.ts";
import { isPerRecord, serdeFor } from "../core/serdes/per-record.ts";
import { bytesOrNull, type EncodedField, encodeField, handled } from "./field-encoding.ts";
import { BATCH_BYTES_MAX } from "./producer-options.ts";
import { checkValue } from "./record-fields.ts";

/** The value of a header. A string is sent as UTF-8. */
type HeaderValue = string | Uint8Array | null;

/** The headers of a record to send: an object, or an array if a name occurs more than once. */
export type HeadersInput =
  | Readonly<Record<string, HeaderValue>>
  | readonly { readonly key: string; readonly value: HeaderValue }[];

/** The content of a record to send, without its topic and partition. */
export interface RecordContent<Key = unknown, Value = unknown> {
  /** Records with the same key go to the same partition, and so stay in order. Default: no key. */
  readonly key?: Key | null | undefined;
  /** The record's payload. `null` makes the record a tombstone, which marks its key as deleted. */
  readonly value: Value | null;
  /** Metadata that reaches readers unchanged, such as trace headers. Default: none. */
  readonly headers?: HeadersInput;
  /**
   * The record's time. A number that looks like seconds is refused, except in a copy with
   * `keepIdHeader`. Default: now.
   */
  readonly timestamp?: PointInTime;
  /**
   * A message id for deduplication, of at most 1,024 bytes. Within the topic's
   * `message.id.window.ms`, a second record with the same key and id is not stored.
   * If the record has no key, the id decides the partition.
   */
  readonly id?: string | undefined;
  /**
   * Keeps the record's `message.id` header. Set this when you copy stored records, because a topic
   * with deduplication otherwise takes that header only from `id`. The copy is always stored, and
   * later records with its key and id count as duplicates. Default: false.
   */
  readonly keepIdHeader?: boolean | undefined;
}

/** A record to send. The key and value can be anything that the producer's serializers accept. */
export interface ProducerRecord<Key = unknown, Value = unknown> extends RecordContent<Key, Value> {
  /**
   * The name of the topic. If it does not exist, the send fails with UNKNOWN_TOPIC_OR_PARTITION.
   */
  readonly topic: string;
  /**
   * The partition to send to. Default: chosen by the hash of the key. Records without a key go to a
   * different partition for each batch.
   */
  readonly partition?: number;
}

/** How keys and values become bytes. */
export interface RecordEncoding<Key, Value> {
  readonly key: Serializer<Key> | undefined;
  readonly value: Serializer<Value> | undefined;
  readonly text: (text: string) => Uint8Array;
  /** Gives the timestamp of a record that has none. */
  readonly time: { readonly wallMs: number };
}

/** A record as bytes. Its message id is among the headers too. */
export interface EncodedRecord extends RecordInput {
  readonly id: Uint8Array | null;
  readonly keepsIdHeader: boolean;
  /** Whether it has the erasure header of a record that was read. */
  readonly hasReadMark?: boolean;
}

/** An encoded record, which the next one overwrites. */
export type ReusedInput = { -readonly [Field in keyof EncodedRecord]-?: EncodedRecord[Field] };

const NO_HEADERS: readonly RecordHeader[] = [];

/** An input that holds no record. */
export function emptyInput(): ReusedInput {
  return {
    key: null,
    value: null,
    timestampMs: -1,
    headers: NO_HEADERS,
    id: null,
    keepsIdHeader: false,
    hasReadMark: false,
  };
}

/** Bytes reserved in a batch for everything except keys and values. */
const OVERHEAD_BYTES = 4_096;
/** Greatest size of a record in a batch without its content. */
const RECORD_OVERHEAD_BYTES = 64;

/**
 * Encodes a record into `input`. Where a serde answers with a promise, returns the promise of the
 * record in memory of its own instead. Throws SERDE_FAILED, INVALID_REQUEST for an invalid
 * timestamp or header, or MESSAGE_TOO_LARGE.
 *
 * A record that passes must not fail later, when it is partly written into a batch with others.
 */
export function encodeRecord<Key, Value>(
  record: RecordContent<Key, Value>,
  encoding: RecordEncoding<Key, Value>,
  input: ReusedInput,
  topic: string,
): Promise<EncodedRecord> | undefined {
  const { timestamp } = record;
  checkValue(record);
  checkKey(record.key, encoding.key);
  const key = encodeField(
    record.key,
    encoding.key && serializerFor(encoding.key, topic, record),
    encoding.text,
  );
  const value = encodeField(
    record.value,
    encoding.value && serializerFor(encoding.value, topic, record),
    encoding.text,
  );
  const timestampMs =
    timestamp === undefined ? encoding.time.wallMs : timestampOf(record, timestamp);
  const id = record.id === undefined || record.id === null ? null : encodeId(record.id);
  const own = record.headers ? encodeHeaders(record.headers) : NO_HEADERS;
  const headers = id === null ? own : withMessageId(own, id);
  if (headers.length > RECORD_HEADERS_MAX) throw tooManyHeaders();
  const keepsIdHeader = Boolean(record.keepIdHeader);
  const hasReadMark = own.some(isReadMark);
  if (key instanceof Promise || value instanceof Promise) {
    const others = { timestampMs, headers, id, keepsIdHeader, hasReadMark };
    return handled(whenSerialized([key, value], others));
  }
  checkSize(key, value);
  // The input is written last: a serde or a getter may have sent another record through it.
  input.key = key;
  input.value = value;
  input.timestampMs = timestampMs;
  input.headers = headers;
  input.id = id;
  input.keepsIdHeader = keepsIdHeader;
  input.hasReadMark = hasReadMark;
  return undefined;
}

/** Marks a record that the serdes of a queue have written, so that those of a producer skip it. */
export const SERIALIZED = Symbol("serialized");

/** The serde for this record: one of `perRecord` gets its topic and headers. */
export function serializerFor<T>(
  serde: Serializer<T>,
  topic: string,
  record: Pick<RecordContent<unknown, unknown>, "headers">,
): Serializer<T> | undefined {
  if (SERIALIZED in record) return undefined;
  if (!isPerRecord(serde)) return serde;
  const headers = record.headers ? withBufferValues(encodeHeaders(record.headers)) : NO_HEADERS;
  return {
    ...serde,
    serialize: (field) => serdeFor(serde, { topic, headers }).serialize(field),
  };
}

/** Copies what is there already before it waits, because the caller may change its buffers. */
async function whenSerialized(
  fields: readonly [key: EncodedField, value: EncodedField],
  others: Omit<ReusedInput, "key" | "value">,
): Promise<EncodedRecord> {
  const rest = copyRecord({ key: null, value: null, ...others });
  const [key = null, value = null] = await Promise.all(
    fields.map(async (field) => (field instanceof Promise ? await field : copyBytes(field))),
  );
  checkSize(key, value);
  return { ...rest, key, value };
}

function checkSize(key: Uint8Array | null, value: Uint8Array | null): void {
  const sizeBytes = (key?.length ?? 0) + (value?.length ?? 0);
  if (sizeBytes <= BATCH_BYTES_MAX - OVERHEAD_BYTES) return;
  throw new CodedError(
    "MESSAGE_TOO_LARGE",
    `a record of ${sizeBytes} bytes does not fit into a batch, ` +
      `which holds at most ${BATCH_BYTES_MAX}`,
  );
}

/** The records, with the partition of their batch where they name none. */
export function inPartition<Listed extends { readonly partition?: number }>(
  records: readonly Listed[],
  partition: number | undefined,
): readonly Listed[] {
  if (partition === undefined || partition === null) return records;
  return records.map((record) => placed(record, partition));
}

/** The record, with the partition of its call if it names none. */
export function placed<Listed extends { readonly partition?: number }>(
  record: Listed,
  partition: number | undefined,
): Listed {
  if (partition === undefined || record.partition !== undefined) return record;
  if (Object.getPrototypeOf(record) !== Object.prototype) return copyWith(record, { partition });
  // V8 is slow to add a field after a spread. The record may have its own, which is undefined.
  const copy: { partition?: number } = { partition, ...record };
  copy.partition = partition;
  return copy as Listed;
}

/** The fields that a producer reads from a record or a batch. */
const FIELDS = Object.keys({
  topic: true,
  partition: true,
  key: true,
  value: true,
  headers: true,
  timestamp: true,
  id: true,
  keepIdHeader: true,
} satisfies Record<keyof ProducerRecord, true>);

/** A spread alone would lose fields that are getters of a class, and so make a tombstone. */
export function copyWith<Given extends object>(given: Given, changes: object): Given {
  const copy = { ...changes, ...given };
  for (const name of FIELDS) {
    if (name in given && !(name in copy)) Reflect.set(copy, name, Reflect.get(given, name));
  }
  return Object.assign(copy, changes);
}

/** A copy of the record that shares no memory with it. */
export function copyRecord(input: ReusedInput): EncodedRecord {
  const { key, value, timestampMs, headers, id, keepsIdHeader, hasReadMark } = input;
  const own = headers.map((header) => ({ key: header.key, value: copyBytes(header.value) }));
  return {
    key: copyBytes(key),
    value: copyBytes(value),
    timestampMs,
    headers: own,
    id,
    keepsIdHeader,
    hasReadMark,
  };
}

/** Throws MESSAGE_TOO_LARGE when the records of a conditional append do not fit into one batch. */
export function checkFitsOneBatch(records: readonly RecordInput[]): void {
  if (records.length > BATCH_RECORDS_MAX) {
    throw new CodedError(
      "MESSAGE_TOO_LARGE",
      `a conditional append is one batch of at most ${BATCH_RECORDS_MAX} records, not ${records.length}`,
    );
  }
  let sizeBytes = RECORD_OVERHEAD_BYTES;
  for (const { key, value, headers } of records) {
    sizeBytes += RECORD_OVERHEAD_BYTES + (key?.length ?? 0) + (value?.length ?? 0);
    for (const header of headers ?? []) {
      // A UTF-16 code unit takes at most 3 bytes in UTF-8.
      sizeBytes += RECORD_OVERHEAD_BYTES + header.key.length * 3 + (header.value?.length ?? 0);
    }
  }
  if (sizeBytes <= BATCH_BYTES_MAX) return;
  throw new CodedError(
    "MESSAGE_TOO_LARGE",
    `a conditional append is one batch of at most ${BATCH_BYTES_MAX} bytes, not ${sizeBytes}`,
  );
}

/** Small copies come from Buffer's pool, which is many times cheaper than memory of their own. */
function copyBytes(bytes: Uint8Array | null): Uint8Array | null {
  return bytes === null ? null : Buffer.from(bytes);
}

function encodeId(id: unknown): Uint8Array {
  // The ids of databases and webhooks are often whole numbers.
  const isNumber = typeof id === "bigint" || Number.isSafeInteger(id);
  const bytes = typeof id === "string" || isNumber ? encodeUtf8(String(id)) : undefined;
  if (bytes !== undefined && bytes.length > 0 && bytes.length <= MESSAGE_ID_BYTES_MAX) return bytes;
  const message = `id: pass a string of 1 to ${MESSAGE_ID_BYTES_MAX} bytes`;
  throw new CodedError("INVALID_REQUEST", message);
}

/** The milliseconds of the `timestamp` that a record has. Throws INVALID_REQUEST. */
export function timestampOf(record: RecordContent, timestamp: unknown): number {
  // A stored record may have any timestamp.
  const isStored =
    typeof timestamp === "number" &&
    looksLikeSeconds(timestamp) &&
    (record.keepIdHeader === true || isReadRecord(record));
  const timestampMs = isStored ? timestamp : fromPublicTime(timestamp, "timestamp");
  if (isTimestampMs(timestampMs)) return timestampMs;
  throw invalidTime("timestamp", timestamp, "it must be a whole millisecond since 1970");
}

/** Headers as a list. Throws INVALID_REQUEST for what is neither an object nor a list. */
export function headerList(
  headers: HeadersInput,
): readonly { readonly key: string; readonly value: HeaderValue }[] {
  checkHeaders(headers);
  if (isHeaderList(headers)) return headers;
  return Object.entries(headers).map(([key, value]) => ({ key, value }));
}

function checkHeaders(headers: HeadersInput): void {
  if (typeof headers !== "object" || hidesHeaders(headers)) {
    throw new CodedError("INVALID_REQUEST", "headers: pass an object, or a list of { key, value }");
  }
}

/** Headers with their values as bytes. Throws INVALID_REQUEST. */
export function encodeHeaders(headers: HeadersInput): readonly RecordHeader[] {
  checkHeaders(headers);
  if (isHeaderList(headers)) return headers.map(encodeHeader);
  return Object.entries(headers).map(([key, value]) => encodeHeader({ key, value }));
}

/** Brokers do not decode records, so they would store one that stops every reader. */
function tooManyHeaders(): CodedError {
  return new CodedError(
    "INVALID_REQUEST",
    `a record may have ${RECORD_HEADERS_MAX} headers at most`,
  );
}

function encodeHeader(given: { readonly key: string; readonly value: HeaderValue }): RecordHeader {
  const { key, value } = given;
  const bytes = typeof value === "string" ? encodeUtf8(value) : bytesOrNull(value);
  if (typeof key === "string" && bytes !== undefined) {
    const header = { key, value: bytes };
    // A stream encodes its headers before its producer does.
    if (isReadMark(given)) noteReadMark([header]);
    return header;
  }
  throw new CodedError(
    "INVALID_REQUEST",
    `header ${String(key)} is ${typeof value}: pass a string, bytes or null`,
  );
}

function isHeaderList(
  headers: HeadersInput,
): headers is Exclude<HeadersInput, Readonly<Record<string, HeaderValue>>> {
  return Array.isArray(headers);
}

/** Whether an object keeps its headers outside its fields, as a Map or a `Headers` does. */
function hidesHeaders(headers: object): boolean {
  return !Array.isArray(headers) && Object.keys(headers).length === 0 && hidesContent(headers);
}
