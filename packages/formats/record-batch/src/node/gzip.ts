import { promisify } from "node:util";
import zlib from "node:zlib";
import { isError } from "@stratalog/base";
import type { Codec } from "../core/codec.ts";
import { type BatchFailure, batchFailure } from "../core/record.ts";

/** Level 1: for JSON three times as fast as level 6, with a sixth more bytes. */
const LEVEL = 1;

const gzip: (bytes: Uint8Array, options: zlib.ZlibOptions) => Promise<Buffer> = promisify(
  zlib.gzip,
);

/** Gzip with Node's zlib. */
export const gzipCodec: Codec = {
  compression: "gzip",
  compress: (bytes) => plainBytes(zlib.gzipSync(bytes, { level: LEVEL })),
  decompress(bytes, maxBytes) {
    try {
      const records = zlib.gunzipSync(bytes, { maxOutputLength: maxBytes });
      return { ok: true, bytes: plainBytes(records) };
    } catch (error) {
      return zlibFailure(error, maxBytes);
    }
  },
};

/** Compresses on another thread; for large batches. */
export async function gzipInBackground(bytes: Uint8Array): Promise<Uint8Array> {
  return plainBytes(await gzip(bytes, { level: LEVEL }));
}

/** The same bytes as a plain Uint8Array, so that all codecs return the same type. */
export function plainBytes(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

export function tooLarge(maxBytes: number): BatchFailure {
  return batchFailure("MESSAGE_TOO_LARGE", `the records decompress to over ${maxBytes} bytes`);
}

/** Maps an error of zlib: the output limit was exceeded, or the input is damaged. */
export function zlibFailure(error: unknown, maxBytes: number): BatchFailure {
  const code = isError(error) && "code" in error ? String(error.code) : "";
  if (code === "ERR_BUFFER_TOO_LARGE") return tooLarge(maxBytes);
  return batchFailure("CORRUPT_BATCH", `the compressed records are damaged (${String(error)})`);
}
