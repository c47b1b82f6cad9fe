import type { Codec, Decoder, Decompressed } from "./codec.ts";
import { decodeLz4 } from "./lz4.ts";
import { encodeLz4, lz4BytesMax } from "./lz4-encoder.ts";
import { batchFailure } from "./record.ts";
import { decodeSnappy } from "./snappy.ts";

/** Snappy, as Kafka's clients write it. */
export const snappyDecoder: Decoder = {
  compression: "snappy",
  decompress: (bytes, maxBytes) => decompressed(decodeSnappy(bytes, maxBytes), maxBytes),
};

/** LZ4 frames. */
export const lz4Decoder: Decoder = {
  compression: "lz4",
  decompress: (bytes, maxBytes) => decompressed(decodeLz4(bytes, maxBytes), maxBytes),
};

/** Larger batches get memory of their own, which is not kept. */
const SCRATCH_BYTES_MAX = 2 * 1024 * 1024;
let scratch = new Uint8Array(0);

/** LZ4 frames, also written. A frame is valid until the next call. */
export const lz4Codec: Codec = {
  ...lz4Decoder,
  compress(bytes) {
    const neededBytes = lz4BytesMax(bytes.length);
    const output = neededBytes <= scratch.length ? scratch : new Uint8Array(neededBytes);
    if (output.length <= SCRATCH_BYTES_MAX) scratch = output;
    return output.subarray(0, encodeLz4(bytes, output));
  },
};

function decompressed(
  records: Uint8Array | "damaged" | "too-large",
  maxBytes: number,
): Decompressed {
  switch (records) {
    case "damaged":
      return batchFailure("CORRUPT_BATCH", "the compressed records are damaged");
    case "too-large":
      return batchFailure("MESSAGE_TOO_LARGE", `the records decompress to over ${maxBytes} bytes`);
    default:
      return { ok: true, bytes: records };
  }
}
