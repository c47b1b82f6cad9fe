import {
  BATCH_HEADER_BYTES,
  compressionTypeOf,
  CRC_POSITION,
  crc32c,
  crcOf,
  type Decoder,
  lz4Decoder,
  openBatchWith,
  type RecordView,
  snappyDecoder,
} from "@stratalog/record-batch";
import { Decompress } from "fzstd";

/** As in the SDK. It bounds what a decompression bomb can take. */
const PLAIN_BYTES_MAX = 64 * 1024 * 1024;
const CRC_BYTES = 4;

/** The records of one batch in any codec, and their size. Rejects when they cannot be read. */
export async function decodeStoredBatch(
  batch: Uint8Array,
): Promise<{ records: RecordView[]; sizeBytes: number }> {
  // Damaged bytes often still decode, and would be searched and saved as if they were the record.
  if (crc32c(batch, CRC_POSITION + CRC_BYTES) !== crcOf(batch, 0))
    throw new Error("the checksum is wrong");
  const decoder = await decoderFor(batch);
  const opened = openBatchWith(batch, {
    maxDecompressedBytes: PLAIN_BYTES_MAX,
    codecs: () => decoder,
  });
  if (!opened.ok) throw new Error(opened.message);
  const { cursor } = opened;
  const records: RecordView[] = [];
  while (cursor.next()) records.push(cursor.view());
  if (cursor.isCorrupt) throw new Error("the records are malformed");
  return { records, sizeBytes: cursor.bytes.length };
}

async function decoderFor(batch: Uint8Array): Promise<Decoder | undefined> {
  const compression = compressionTypeOf(batch, 0);
  if (compression === "snappy") return snappyDecoder;
  if (compression === "lz4") return lz4Decoder;
  if (compression !== "gzip" && compression !== "zstd") return undefined;
  // A decoder is synchronous and the browser's gzip is not, so the work is done beforehand.
  const compressed = batch.slice(BATCH_HEADER_BYTES);
  const output = new BoundedOutput();
  if (compression === "zstd") new Decompress((chunk) => output.write(chunk)).push(compressed, true);
  else
    await new Response(compressed).body
      ?.pipeThrough(new DecompressionStream("gzip"))
      .pipeTo(new WritableStream(output));
  return { compression, decompress: () => ({ ok: true, bytes: output.joined() }) };
}

class BoundedOutput {
  readonly #chunks: Uint8Array[] = [];
  #sizeBytes = 0;

  write(chunk: Uint8Array): void {
    this.#sizeBytes += chunk.length;
    if (this.#sizeBytes > PLAIN_BYTES_MAX)
      throw new Error(`the records decompress to over ${PLAIN_BYTES_MAX} bytes`);
    this.#chunks.push(chunk);
  }

  joined(): Uint8Array {
    const bytes = new Uint8Array(this.#sizeBytes);
    let position = 0;
    for (const chunk of this.#chunks) {
      bytes.set(chunk, position);
      position += chunk.length;
    }
    return bytes;
  }
}
