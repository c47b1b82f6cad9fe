import { viewClassOf } from "./byte-views.ts";
import { COMPRESSION_MASK, type Compression, compressionNumber } from "./compression.ts";
import { crc32c } from "./crc32c.ts";
import {
  ATTRIBUTES_POSITION,
  attributesOf,
  BATCH_HEADER_BYTES,
  BATCH_LENGTH_POSITION,
  BATCH_PREFIX_BYTES,
  CRC_POSITION,
  compressionTypeOf,
  TRANSACTIONAL_BIT,
  totalBytesOf,
} from "./header.ts";
import { writeInt16, writeInt32 } from "./integers.ts";
import { type BatchFailure, batchFailure } from "./record.ts";
import { plainSection, RecordCursor, recordSection, recordsStart } from "./record-cursor.ts";

/** Decompresses the records of a batch. */
export interface Decoder {
  readonly compression: Compression;
  /**
   * Returns the records or a failure; never more than `maxBytes`, whatever size the input declares.
   */
  decompress(bytes: Uint8Array, maxBytes: number): Decompressed;
}

/** A decoder that also compresses. */
export interface Codec extends Decoder {
  /** The result may be in memory that the next call overwrites. */
  compress(bytes: Uint8Array, level?: number): Uint8Array;
}

/** The most bytes of batches that a block for a reader has. */
export const OPENED_BLOCK_BYTES_MAX = 64 * 1024;

/** Compresses history in blocks, each of which is one zstd frame that states its content size. */
export interface BlockCodec {
  compress(bytes: Uint8Array): Uint8Array;
  /** Undefined unless the block has exactly `sizeBytes`. It never opens more than that. */
  decompress(block: Uint8Array, sizeBytes: number): Uint8Array | undefined;
}

/** The result of decompressing. */
export type Decompressed = { readonly ok: true; readonly bytes: Uint8Array } | BatchFailure;

/** Finds a decoder; undefined when there is none. */
export type DecoderLookup = (compression: Compression) => Decoder | undefined;

/**
 * Replaces the records of a batch by the same ones in another codec, and updates length, attributes
 * and checksum.
 */
export function replaceRecords(
  batch: Uint8Array,
  compression: Compression,
  records: Uint8Array,
  allocate = (sizeBytes: number): Uint8Array => new Uint8Array(sizeBytes),
): Uint8Array {
  const bytes = allocate(BATCH_HEADER_BYTES + records.length);
  bytes.set(batch.subarray(0, BATCH_HEADER_BYTES));
  bytes.set(records, BATCH_HEADER_BYTES);
  writeInt32(bytes, BATCH_LENGTH_POSITION, bytes.length - BATCH_PREFIX_BYTES);
  const attributes = (attributesOf(batch, 0) & ~COMPRESSION_MASK) | compressionNumber(compression);
  writeInt16(bytes, ATTRIBUTES_POSITION, attributes);
  writeInt32(bytes, CRC_POSITION, crc32c(bytes, ATTRIBUTES_POSITION, bytes.length));
  return bytes;
}

/** A copy of a batch without the transactional bit, and so with another checksum. */
export function withoutTransaction(
  batch: Uint8Array,
  allocate = (sizeBytes: number): Uint8Array => new Uint8Array(sizeBytes),
): Uint8Array {
  const bytes = allocate(batch.length);
  bytes.set(batch);
  writeInt16(bytes, ATTRIBUTES_POSITION, attributesOf(batch, 0) & ~TRANSACTIONAL_BIT);
  writeInt32(bytes, CRC_POSITION, crc32c(bytes, ATTRIBUTES_POSITION, bytes.length));
  return bytes;
}

/** A cursor over a batch, or why it cannot be read. */
export type OpenedBatch = { readonly ok: true; readonly cursor: RecordCursor } | BatchFailure;

/** Options of `openBatchWith`. */
export interface BatchReadOptions {
  /** Position of the batch. Default 0. */
  readonly position?: number;
  /** Maximum size of the uncompressed records. */
  readonly maxDecompressedBytes: number;
  readonly codecs: DecoderLookup;
}

/**
 * Opens the batch at a position of `bytes` and decompresses it when needed. Does not verify the
 * checksum. Keys, values and headers have the class of `bytes`, whether or not they were compressed.
 */
export function openBatchWith(bytes: Uint8Array, options: BatchReadOptions): OpenedBatch {
  const position = options.position ?? 0;
  const start = recordsStart(position);
  if (start > bytes.length) {
    return batchFailure("CORRUPT_BATCH", `a batch at ${position} has an incomplete header`);
  }
  const end = position + totalBytesOf(bytes, position);
  if (end < start || end > bytes.length) {
    return batchFailure("CORRUPT_BATCH", `a batch at ${position} ends outside its bytes`);
  }
  const compression = compressionTypeOf(bytes, position);
  if (compression === "none") {
    return { ok: true, cursor: new RecordCursor(plainSection(bytes, position)) };
  }
  const decoder = compression === undefined ? undefined : options.codecs(compression);
  if (decoder === undefined) {
    const name = compression ?? "an unknown codec";
    return batchFailure("UNSUPPORTED_COMPRESSION", `records compressed by ${name} cannot be read`);
  }
  const records = decoder.decompress(bytes.subarray(start, end), options.maxDecompressedBytes);
  if (!records.ok) return records;
  const { buffer, byteOffset, length } = records.bytes;
  const unpacked = new (viewClassOf(bytes))(buffer, byteOffset, length);
  const section = recordSection(bytes, position, { bytes: unpacked, start: 0, end: length });
  return { ok: true, cursor: new RecordCursor(section) };
}
