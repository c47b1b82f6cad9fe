import { assert, encodeUtf8, makeRoom } from "@stratalog/base";
import { crc32c } from "./crc32c.ts";
import {
  ATTRIBUTES_POSITION,
  BASE_SEQUENCE_POSITION,
  BASE_TIMESTAMP_POSITION,
  BATCH_HEADER_BYTES,
  BATCH_LENGTH_POSITION,
  BATCH_MAGIC,
  BATCH_PREFIX_BYTES,
  CONTROL_BIT,
  CRC_POSITION,
  LAST_OFFSET_DELTA_POSITION,
  LEADER_EPOCH_POSITION,
  MAGIC_POSITION,
  MAX_TIMESTAMP_POSITION,
  PRODUCER_EPOCH_POSITION,
  PRODUCER_ID_POSITION,
  RECORD_COUNT_POSITION,
  TRANSACTIONAL_BIT,
} from "./header.ts";
import { writeInt16, writeInt32, writeInt64 } from "./integers.ts";
import type { RecordHeader, RecordInput } from "./record.ts";
import { varintBytes, varlongBytes, writeVarint, writeVarlong } from "./varint.ts";

/**
 * The producer fields of an idempotent batch: its producer and the sequence number of its first
 * record.
 */
export interface ProducerFields {
  /** −1 for none. With a producer id, epoch and sequence are required too. */
  readonly producerId?: number | undefined;
  readonly producerEpoch?: number | undefined;
  readonly baseSequence?: number | undefined;
}

/**
 * The header fields of a batch that do not depend on its records. By default neither idempotent nor
 * transactional.
 */
export interface BatchBuilderOptions extends ProducerFields {
  readonly isTransactional?: boolean;
  /** The batch holds a marker of Kafka's protocol. No broker takes such a batch from a client. */
  readonly isControl?: boolean;
  /** Initial size of the buffer in bytes; it doubles as needed. Default 1,024. */
  readonly initialBytes?: number;
  /**
   * Buffer to encode into, instead of a new one. The builder uses it until the caller is done with
   * the batch.
   */
  readonly buffer?: Uint8Array | undefined;
  /** Provides a larger buffer when the batch outgrows its own, and takes the old one. */
  readonly pool?: {
    /** At least `sizeBytes`; undefined for a size that is not pooled. */
    take(sizeBytes: number): Uint8Array | undefined;
    giveBack(buffer: Uint8Array): void;
  };
}

/** Timestamps are in [−1, 2^51], so that the difference of two of them is exact. */
const TIMESTAMP_MAX = 2 ** 51;
/** Up to this size a loop copies faster than `set`. */
const LOOP_COPY_BYTES_MAX = 24;
/** Largest batch that the length field allows; larger than any broker accepts. */
const BATCH_BYTES_MAX = 0x7fff_ffff;

const NO_HEADERS: readonly RecordHeader[] = [];
const KEPT_NAMES = { countMax: 256, bytesMax: 128 };
const headerNames = new Map<string, Uint8Array>();

/** One uncompressed batch of records, without a producer. */
export function batchOfRecords(records: readonly RecordInput[]): Uint8Array {
  const builder = new BatchBuilder();
  for (const record of records) builder.append(record);
  return builder.build();
}

/**
 * Encodes records into one uncompressed RecordBatch v2, in one pass, into a buffer that grows.
 * `build` completes the batch and returns the buffer without a copy. After it the builder accepts
 * no records until `reset`.
 */
export class BatchBuilder {
  #bytes: Uint8Array;
  #position = BATCH_HEADER_BYTES;
  #recordCount = 0;
  #baseTimestamp = 0;
  #maxTimestamp = 0;
  #isBuilt = false;
  #options: BatchBuilderOptions;

  constructor(options: BatchBuilderOptions = {}) {
    this.#options = options;
    const hasRoom = options.buffer !== undefined && options.buffer.length >= BATCH_HEADER_BYTES;
    this.#bytes = hasRoom
      ? options.buffer
      : new Uint8Array(Math.max(BATCH_HEADER_BYTES, options.initialBytes ?? 1024));
  }

  /** Size of the batch so far, including the header. */
  get sizeBytes(): number {
    return this.#position;
  }

  get recordCount(): number {
    return this.#recordCount;
  }

  /** Adds a record; returns the size of the batch so far. */
  append(record: RecordInput): number {
    const fits = this.tryAppend(record, BATCH_BYTES_MAX);
    if (!fits) throw new RangeError("a record batch is at most 2 GiB");
    return this.#position;
  }

  /**
   * Adds a record unless the batch would then be larger than `maxBytes`; returns whether it was
   * added.
   */
  tryAppend(record: RecordInput, maxBytes: number): boolean {
    assert(!this.#isBuilt, "append after build");
    const timestamp = record.timestampMs;
    if (!isTimestampMs(timestamp)) {
      throw new RangeError(`timestampMs ${timestamp} is not an integer number of milliseconds`);
    }
    const isFirst = this.#recordCount === 0;
    const timestampDelta = isFirst ? 0 : timestamp - this.#baseTimestamp;
    const { key, value } = record;
    const headers = record.headers ?? NO_HEADERS;
    const keyNames = headers.length === 0 ? undefined : headers.map(nameBytesOf);
    // A record's body: one byte of attributes (always 0), timestamp delta, offset delta (the count
    // of earlier records), key, value, headers.
    const bodyBytes =
      1 +
      varlongBytes(timestampDelta) +
      varintBytes(this.#recordCount) +
      fieldBytes(key) +
      fieldBytes(value) +
      headersBytes(headers, keyNames);
    const end = this.#position + varintBytes(bodyBytes) + bodyBytes;
    if (end > maxBytes) return false;
    if (end > this.#bytes.length) this.#grow(end);

    const bytes = this.#bytes;
    let position = writeVarint(bytes, this.#position, bodyBytes);
    bytes[position++] = 0;
    position = writeVarlong(bytes, position, timestampDelta);
    position = writeVarint(bytes, position, this.#recordCount);
    position = writeField(bytes, position, key);
    position = writeField(bytes, position, value);
    position = writeVarint(bytes, position, headers.length);
    if (keyNames !== undefined) position = writeHeaders(bytes, position, { headers, keyNames });
    assert(position === end, "record size was computed wrongly");

    this.#position = end;
    this.#recordCount++;
    if (isFirst) this.#baseTimestamp = timestamp;
    if (isFirst || timestamp > this.#maxTimestamp) this.#maxTimestamp = timestamp;
    return true;
  }

  /**
   * Completes the batch with header and checksum. The bytes belong to the caller from now on. The
   * base offset is 0 and the leader epoch −1. `producer` overrides the producer fields of the
   * options.
   */
  build(producer: ProducerFields = this.#options): Uint8Array {
    assert(!this.#isBuilt && this.#recordCount > 0, "build of an empty or built batch");
    this.#isBuilt = true;
    const bytes = this.#bytes.subarray(0, this.#position);
    const options = this.#options;
    writeInt64(bytes, 0, 0);
    writeInt32(bytes, BATCH_LENGTH_POSITION, this.#position - BATCH_PREFIX_BYTES);
    writeInt32(bytes, LEADER_EPOCH_POSITION, -1);
    bytes[MAGIC_POSITION] = BATCH_MAGIC;
    writeInt16(
      bytes,
      ATTRIBUTES_POSITION,
      (options.isTransactional === true ? TRANSACTIONAL_BIT : 0) |
        (options.isControl === true ? CONTROL_BIT : 0),
    );
    writeInt32(bytes, LAST_OFFSET_DELTA_POSITION, this.#recordCount - 1);
    writeInt64(bytes, BASE_TIMESTAMP_POSITION, this.#baseTimestamp);
    writeInt64(bytes, MAX_TIMESTAMP_POSITION, this.#maxTimestamp);
    writeInt32(bytes, RECORD_COUNT_POSITION, this.#recordCount);
    patchProducer(bytes, producer);
    return bytes;
  }

  /** Starts the next batch, with a buffer as large as the previous batch's. */
  reset(options: BatchBuilderOptions = this.#options): void {
    this.#options = options;
    // After `build` the caller owns the buffer; otherwise it is reused.
    if (this.#isBuilt) this.#bytes = new Uint8Array(this.#bytes.length);
    this.#position = BATCH_HEADER_BYTES;
    this.#recordCount = 0;
    this.#isBuilt = false;
  }

  #grow(neededBytes: number): void {
    const { pool } = this.#options;
    const sizeBytes = Math.max(neededBytes, this.#bytes.length * 2);
    const larger = pool?.take(sizeBytes) ?? new Uint8Array(sizeBytes);
    larger.set(this.#bytes.subarray(0, this.#position));
    pool?.giveBack(this.#bytes);
    this.#bytes = larger;
  }
}

/** Whether a record may have this timestamp, in milliseconds since 1970; −1 means none. */
export function isTimestampMs(timestamp: number): boolean {
  return Number.isInteger(timestamp) && timestamp >= -1 && timestamp <= TIMESTAMP_MAX;
}

/**
 * Replaces the producer fields of a batch and computes its checksum again. Used when a producer has
 * to renumber a batch.
 */
export function patchProducer(bytes: Uint8Array, producer: ProducerFields): void {
  writeInt64(bytes, PRODUCER_ID_POSITION, producer.producerId ?? -1);
  writeInt16(bytes, PRODUCER_EPOCH_POSITION, producer.producerEpoch ?? -1);
  writeInt32(bytes, BASE_SEQUENCE_POSITION, producer.baseSequence ?? -1);
  writeInt32(bytes, CRC_POSITION, crc32c(bytes, ATTRIBUTES_POSITION, bytes.length));
}

function fieldBytes(field: Uint8Array | null): number {
  return field === null ? 1 : varintBytes(field.length) + field.length;
}

function writeField(bytes: Uint8Array, position: number, field: Uint8Array | null): number {
  if (field === null) return writeVarint(bytes, position, -1);
  const length = field.length;
  const start = writeVarint(bytes, position, length);
  if (length > LOOP_COPY_BYTES_MAX) {
    bytes.set(field, start);
  } else {
    for (let index = 0; index < length; index++) bytes[start + index] = field[index] as number;
  }
  return start + length;
}

/** Most records repeat a few header names, and to encode one costs more than to write the record. */
function nameBytesOf({ key }: RecordHeader): Uint8Array {
  let bytes = headerNames.get(key);
  if (bytes !== undefined) return bytes;
  bytes = encodeUtf8(key);
  if (bytes.length > KEPT_NAMES.bytesMax) return bytes;
  makeRoom(headerNames, KEPT_NAMES.countMax);
  headerNames.set(key, bytes);
  return bytes;
}

function headersBytes(
  headers: readonly RecordHeader[],
  keyNames: readonly Uint8Array[] | undefined,
): number {
  let total = varintBytes(headers.length);
  if (keyNames === undefined) return total;
  for (const name of keyNames) total += fieldBytes(name);
  for (const header of headers) total += fieldBytes(header.value);
  return total;
}

function writeHeaders(
  bytes: Uint8Array,
  position: number,
  source: { readonly headers: readonly RecordHeader[]; readonly keyNames: readonly Uint8Array[] },
): number {
  let next = position;
  for (const [index, header] of source.headers.entries()) {
    next = writeField(bytes, next, source.keyNames[index] ?? null);
    next = writeField(bytes, next, header.value);
  }
  return next;
}
