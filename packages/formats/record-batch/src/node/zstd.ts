import zlib from "node:zlib";
import type { Codec, Decompressed } from "../core/codec.ts";
import { batchFailure } from "../core/record.ts";
import { zstdContentSize } from "../core/zstd-frame.ts";
import { plainBytes, tooLarge, zlibFailure } from "./gzip.ts";

/** What zlib returns with the option `info`. */
interface ZlibResult {
  readonly buffer: Uint8Array;
  readonly engine: zlib.Zlib;
}

const LEVEL_DEFAULT = 3;
/** A frame may state any size, so no more than this is allocated on its word. */
const CHUNK_BYTES_MAX = 4 * 1024 * 1024;

/** Zstd with Node's zlib. It decompresses any number of consecutive frames. */
export const zstdCodec: Codec = {
  compression: "zstd",
  compress(bytes, level = LEVEL_DEFAULT) {
    const params = { [zlib.constants.ZSTD_c_compressionLevel]: level };
    // Deno writes the size into the frame only if it is pledged, and a block must state its size.
    return plainBytes(zlib.zstdCompressSync(bytes, { params, pledgedSrcSize: bytes.length }));
  },
  decompress(bytes, maxBytes) {
    const size = zstdContentSize(bytes);
    if (size.kind === "invalid") return notWholeFrames();
    const statedBytes = size.kind === "known" ? size.bytes : undefined;
    if (statedBytes !== undefined && statedBytes > maxBytes) return tooLarge(maxBytes);
    try {
      const result = openFrames(bytes, maxBytes, statedBytes);
      const isShort = result.ok && statedBytes !== undefined && result.bytes.length < statedBytes;
      return isShort ? notWholeFrames() : result;
    } catch (error) {
      return zlibFailure(error, maxBytes);
    }
  },
};

function openFrames(bytes: Uint8Array, maxBytes: number, statedBytes?: number): Decompressed {
  const first = openNext(bytes, maxBytes, statedBytes);
  let position = first.engine.bytesWritten;
  if (position === bytes.length && first.buffer.length <= maxBytes) {
    return { ok: true, bytes: plainBytes(first.buffer) };
  }
  // Deno and Node 26.1 stop after a frame, so each further one takes a call of its own.
  const parts = [first.buffer];
  let sizeBytes = first.buffer.length;
  while (position < bytes.length && sizeBytes <= maxBytes) {
    const { buffer, engine } = openNext(bytes.subarray(position), maxBytes - sizeBytes);
    if (engine.bytesWritten === 0) return notWholeFrames();
    position += engine.bytesWritten;
    sizeBytes += buffer.length;
    // Without the copy, each of many tiny frames would keep a whole chunk alive.
    parts.push(new Uint8Array(buffer));
  }
  if (sizeBytes > maxBytes) return tooLarge(maxBytes);
  return { ok: true, bytes: plainBytes(Buffer.concat(parts)) };
}

/** Decompresses one frame or more. `engine.bytesWritten` tells how much of the input that took. */
function openNext(bytes: Uint8Array, maxBytes: number, statedBytes?: number): ZlibResult {
  // With room for the whole result, zstd needs no window of its own and Node joins no chunks.
  const chunkSize =
    statedBytes === undefined
      ? zlib.constants.Z_DEFAULT_CHUNK
      : Math.min(statedBytes, CHUNK_BYTES_MAX) + zlib.constants.Z_MIN_CHUNK;
  // Zlib refuses a limit of zero.
  const options = { maxOutputLength: Math.max(1, maxBytes), chunkSize, info: true };
  // Node's types ignore `info`.
  const result = zlib.zstdDecompressSync(bytes, options) as unknown as ZlibResult;
  // Only a full collection frees the closed stream, which would keep its output alive until then.
  Reflect.set(result.engine, "_outBuffer", null);
  return result;
}

function notWholeFrames(): Decompressed {
  return batchFailure("CORRUPT_BATCH", "the compressed records are not whole zstd frames");
}
