import zlib from "node:zlib";
import type { Codec, Decompressed } from "../core/codec.ts";
import { batchFailure } from "../core/record.ts";
import { withoutSkippableFrames, zstdContentSize } from "../core/zstd-frame.ts";
import { plainBytes, zlibFailure } from "./gzip.ts";
import { requirePrivately } from "./require-privately.ts";

/** Node's zlib has zstd from 22.15 on, but this code is compiled with the types of Node 20. */
interface ZlibWithZstd {
  readonly zstdCompressSync: (
    bytes: Uint8Array,
    options: { readonly params: Record<number, number>; readonly pledgedSrcSize: number },
  ) => Uint8Array;
  readonly zstdDecompressSync: (
    bytes: Uint8Array,
    options: { readonly maxOutputLength: number; readonly chunkSize: number; readonly info: true },
  ) => Uint8Array | { readonly buffer: Uint8Array; readonly engine: object };
}

interface WasmModule {
  init(): Promise<void>;
  compress(bytes: Uint8Array, level?: number): Uint8Array;
  decompress(bytes: Uint8Array, options?: { defaultHeapSize?: number }): Uint8Array;
}

const BUILT_IN_LEVEL = 3;
const WASM_LEVEL = 1;
/** The value of `ZSTD_c_compressionLevel`. */
const LEVEL_PARAMETER = 100;
/** Zstd's error code for output that exceeds its buffer. It appears in the thrown error's text. */
const OUTPUT_TOO_LARGE = "-70";
/** WebAssembly memory never shrinks, so no batch may make it larger than this. */
const WASM_BYTES_MAX = 256 * 1024 * 1024;
/** A frame may state any size, so no more than this is allocated on its word. */
const CHUNK_BYTES_MAX = 4 * 1024 * 1024;
const FIRST_HEAP_BYTES = 1024 * 1024;

/** Zstd with Node's zlib; undefined when it has none. */
export function builtInZstd(): Codec | undefined {
  if (!("zstdCompressSync" in zlib)) return undefined;
  const module = zlib as unknown as ZlibWithZstd;
  return {
    compression: "zstd",
    compress(bytes, level = BUILT_IN_LEVEL) {
      // Deno writes the size into the frame only if it is pledged, and a block must state its size.
      const options = { params: { [LEVEL_PARAMETER]: level }, pledgedSrcSize: bytes.length };
      return plainBytes(module.zstdCompressSync(bytes, options));
    },
    decompress(bytes, maxBytes) {
      const frame = withoutSkippableFrames(bytes);
      // Checked here because Node accepts empty input and returns an empty result.
      const size = zstdContentSize(frame);
      if (size.kind === "invalid") return noFrame();
      return zlibDecompress(frame, maxBytes, size.kind === "known" ? size.bytes : undefined);
    },
  };
}

/**
 * Whether the zlib of this Node frees the zstd context of each call only at a full garbage
 * collection. V8 does not count that memory, so it can grow by hundreds of MiB until then.
 */
export function keepsZstdContexts(nodeVersion: string): boolean {
  const [major = 0, minor = 0] = nodeVersion.split(".").map(Number);
  return major === 24 ? minor < 16 : major < 26;
}

let readsAllFrames: boolean | undefined;

/**
 * Decompresses consecutive frames in one call, because each call makes a stream and a context.
 * Undefined where Node lacks zstd or stops after the first frame, as Node 24 does.
 */
export function decompressTogether(
  frames: readonly Uint8Array[],
  sizeBytes: number,
): Decompressed | undefined {
  if (readsAllFrames === undefined) {
    const frame = builtInZstd()?.compress(Uint8Array.of(0));
    const trial = frame && zlibDecompress(Buffer.concat([frame, frame]), 2, 2);
    readsAllFrames = trial?.ok === true && trial.bytes.length === 2;
  }
  if (!readsAllFrames) return undefined;
  return zlibDecompress(Buffer.concat(frames), Math.max(1, sizeBytes), sizeBytes);
}

function zlibDecompress(bytes: Uint8Array, maxBytes: number, statedBytes?: number): Decompressed {
  // With room for the whole result, zstd needs no window of its own and Node joins no chunks.
  const chunkSize =
    statedBytes === undefined
      ? zlib.constants.Z_DEFAULT_CHUNK
      : Math.min(statedBytes, maxBytes, CHUNK_BYTES_MAX) + zlib.constants.Z_MIN_CHUNK;
  try {
    const options = { maxOutputLength: maxBytes, chunkSize, info: true } as const;
    const result = (zlib as unknown as ZlibWithZstd).zstdDecompressSync(bytes, options);
    // Other runtimes may ignore `info`.
    if (!("engine" in result)) return { ok: true, bytes: plainBytes(result) };
    // Only a full collection frees the closed stream, which would keep its output alive until then.
    Reflect.set(result.engine, "_outBuffer", null);
    return { ok: true, bytes: plainBytes(result.buffer) };
  } catch (error) {
    return zlibFailure(error, maxBytes);
  }
}

/** Zstd with WebAssembly; undefined when the optional dependency is missing or cannot start. */
export async function loadWasmZstd(): Promise<Codec | undefined> {
  // Under `node --jitless` the module would print a line about its abort.
  if (!("WebAssembly" in globalThis)) return undefined;
  let module: WasmModule;
  try {
    // The application may use this package too. After a second `init` of one copy, its functions
    // read the wrong memory, and `compress` returns zeros or the data of another caller.
    module = await new Promise<WasmModule>((resolve, reject) => {
      // If it fails to compile, as under `ulimit -v`, the module only warns, and `init` never settles.
      const globals = { console: { warn: reject } };
      const copy = requirePrivately("@bokuweb/zstd-wasm", globals) as WasmModule;
      copy.init().then(() => resolve(copy), reject);
    });
  } catch {
    // Without the dependency zstd is reported as unsupported.
    return undefined;
  }
  return {
    compression: "zstd",
    compress: (bytes, level = WASM_LEVEL) => module.compress(bytes, level),
    decompress: (bytes, maxBytes) => wasmDecompress(module, bytes, maxBytes),
  };
}

function noFrame(): Decompressed {
  return batchFailure("CORRUPT_BATCH", "the compressed records are not a zstd frame");
}

function wasmDecompress(module: WasmModule, all: Uint8Array, maxBytes: number): Decompressed {
  const bytes = withoutSkippableFrames(all);
  const size = zstdContentSize(bytes);
  const limit = Math.min(maxBytes, WASM_BYTES_MAX);
  if (size.kind === "invalid") {
    return noFrame();
  }
  if (size.kind === "known" && size.bytes > limit) {
    return batchFailure("MESSAGE_TOO_LARGE", `the records decompress to over ${limit} bytes`);
  }
  // A frame without a content size is decompressed with more and more memory, up to the limit.
  let heapBytes = Math.min(FIRST_HEAP_BYTES, limit);
  for (;;) {
    try {
      return { ok: true, bytes: module.decompress(bytes, { defaultHeapSize: heapBytes }) };
    } catch (error) {
      const isTooSmall = size.kind === "unknown" && String(error).includes(OUTPUT_TOO_LARGE);
      if (isTooSmall && heapBytes < limit) {
        heapBytes = Math.min(heapBytes * 2, limit);
      } else if (isTooSmall) {
        return batchFailure("MESSAGE_TOO_LARGE", `the records decompress to over ${limit} bytes`);
      } else {
        return batchFailure(
          "CORRUPT_BATCH",
          `the compressed records are damaged (${String(error)})`,
        );
      }
    }
  }
}
