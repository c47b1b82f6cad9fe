import { CodedError } from "@stratalog/base";
import {
  type Codec,
  type Decoder,
  type OpenedBatch,
  openBatchWith,
  replaceRecords,
} from "../core/codec.ts";
import type { Compression } from "../core/compression.ts";
import { BATCH_HEADER_BYTES } from "../core/header.ts";
import { lz4Codec, snappyDecoder } from "../core/lz-decoders.ts";
import type { RecordView } from "../core/record.ts";
import { gzipCodec, gzipInBackground } from "./gzip.ts";
import { zstdCodec } from "./zstd.ts";

/**
 * Default limit of one batch's decompressed records. It bounds the memory that a decompression bomb
 * can use.
 */
export const DECOMPRESSED_BYTES_MAX = 64 * 1024 * 1024;

/** From this size on, blocking the event loop costs more than using another thread. */
const BACKGROUND_BYTES_MIN = 32 * 1024;

const codecs = new Map<Compression, Decoder | Codec>([
  ["gzip", gzipCodec],
  ["snappy", snappyDecoder],
  ["lz4", lz4Codec],
  ["zstd", zstdCodec],
]);

/** Undefined for a compression that this package cannot write. */
export function encoderOf(compression: Compression): Codec | undefined {
  const codec = codecs.get(compression);
  return codec !== undefined && "compress" in codec ? codec : undefined;
}

/**
 * Compresses a batch from `BatchBuilder.build`; returns it unchanged when compression does not make
 * it smaller. Rejects with UNSUPPORTED_COMPRESSION for snappy, which this package can only
 * decompress.
 */
export async function compressBatch(
  batch: Uint8Array,
  compression: Compression,
): Promise<Uint8Array> {
  if (compression === "none") return batch;
  const codec = encoderOf(compression);
  if (codec === undefined) {
    throw new CodedError(
      "UNSUPPORTED_COMPRESSION",
      `${compression} cannot be written here; use gzip, lz4 or zstd`,
    );
  }
  const records = batch.subarray(BATCH_HEADER_BYTES);
  const isLarge = records.length >= BACKGROUND_BYTES_MIN;
  const compressed =
    compression === "gzip" && isLarge ? await gzipInBackground(records) : codec.compress(records);
  return compressed.length < records.length
    ? replaceRecords(batch, compression, compressed)
    : batch;
}

/** Options of `openBatch`. */
export interface OpenOptions {
  /** Position of the batch in the bytes. Default 0. */
  readonly position?: number;
  /** Limit of its uncompressed records in bytes. Default {@link DECOMPRESSED_BYTES_MAX}. */
  readonly maxDecompressedBytes?: number;
}

/**
 * Opens a batch, and returns failures instead of throwing. Does not verify the checksum;
 * `validateBatch` does.
 */
export function openBatch(bytes: Uint8Array, options: OpenOptions = {}): OpenedBatch {
  return openBatchWith(bytes, {
    position: options.position ?? 0,
    maxDecompressedBytes: options.maxDecompressedBytes ?? DECOMPRESSED_BYTES_MAX,
    codecs: (compression) => codecs.get(compression),
  });
}

/**
 * The records of the batch at a position, as views. Throws a CodedError with CORRUPT_BATCH,
 * UNSUPPORTED_COMPRESSION or MESSAGE_TOO_LARGE. When a later record is damaged, it yields the
 * records before it first.
 */
export function* decodeBatch(
  bytes: Uint8Array,
  position: number = 0,
  options: { readonly maxDecompressedBytes?: number } = {},
): Generator<RecordView, void, void> {
  const opened = openBatch(bytes, { ...options, position });
  if (!opened.ok) throw new CodedError(opened.code, opened.message);
  const cursor = opened.cursor;
  while (cursor.next()) yield cursor.view();
  if (cursor.isCorrupt) {
    throw new CodedError("CORRUPT_BATCH", "the records do not end at the end of the batch");
  }
}
