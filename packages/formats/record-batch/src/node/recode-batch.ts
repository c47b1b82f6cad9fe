import { replaceRecords } from "../core/codec.ts";
import { compressionTypeOf } from "../core/header.ts";
import { DECOMPRESSED_BYTES_MAX, openBatch } from "./codecs.ts";
import { gzipCodec } from "./gzip.ts";

const NO_BYTES = new Uint8Array(0);

/**
 * The same batch in a codec that every reader knows: uncompressed, or in gzip when its records have
 * more than `plainBytesMax`. Works for tens of milliseconds when the batch is large, so brokers call
 * it outside of the event loop.
 *
 * A batch that is corrupt or decompresses to too many bytes becomes a gzip batch with the same
 * fault. So the consumer reads all earlier batches and then reports the usual error.
 */
export function recodeBatch(batch: Uint8Array, plainBytesMax: number): Uint8Array {
  const compression = compressionTypeOf(batch, 0);
  if (compression === undefined || compression === "none") return batch;
  const opened = openBatch(batch);
  if (opened.ok) {
    const { bytes } = opened.cursor;
    if (bytes.length <= plainBytesMax) return replaceRecords(batch, "none", bytes);
    return replaceRecords(batch, "gzip", gzipCodec.compress(bytes));
  }
  const isTooLarge = opened.code === "MESSAGE_TOO_LARGE";
  const records = isTooLarge
    ? gzipCodec.compress(new Uint8Array(DECOMPRESSED_BYTES_MAX + 1))
    : NO_BYTES;
  return replaceRecords(batch, "gzip", records);
}
