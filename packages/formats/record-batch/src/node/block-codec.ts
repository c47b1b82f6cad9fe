import { CodedError } from "@stratalog/base";
import { OPENED_BLOCK_BYTES_MAX, type BlockCodec } from "../core/codec.ts";
import { crc32c } from "../core/crc32c.ts";
import { zstdContentSize } from "../core/zstd-frame.ts";
import { encoderOf, loadCodec } from "./codecs.ts";
import { decompressTogether } from "./zstd.ts";

/** Node's zstd and the WebAssembly one have different defaults, and give equal bytes at one level. */
const LEVEL = 1;

/** The codec of compressed history; undefined until `loadBlockCodec` or `loadCodec` has loaded zstd. */
export function loadedBlockCodec(): BlockCodec | undefined {
  const zstd = encoderOf("zstd");
  if (zstd === undefined) return undefined;
  return {
    compress: (bytes) => zstd.compress(bytes, LEVEL),
    decompress(block, sizeBytes) {
      // A frame that states another size is refused before any memory is allocated for it.
      const stated = zstdContentSize(block);
      if (stated.kind !== "known" || stated.bytes !== sizeBytes) return undefined;
      const result = zstd.decompress(block, Math.max(1, sizeBytes));
      return result.ok && result.bytes.length === sizeBytes ? result.bytes : undefined;
    },
  };
}

/** Rejects with UNSUPPORTED_COMPRESSION in an installation that lacks zstd. */
export async function loadBlockCodec(): Promise<BlockCodec> {
  await loadCodec("zstd");
  const codec = loadedBlockCodec();
  if (codec !== undefined) return codec;
  throw new CodedError(
    "UNSUPPORTED_COMPRESSION",
    "compressed history needs zstd: install @bokuweb/zstd-wasm, or use Node 22.15 or later",
  );
}

/** The checksum that covers blocks on their way from a broker to a reader. */
export function crcOfBlocks(blocks: readonly Uint8Array[]): number {
  return blocks.reduce((crc, block) => crc32c(block, 0, block.length, crc), 0);
}

/**
 * The batches in a broker's blocks, as arrays of whole batches. Undefined unless they have exactly
 * `plainBytes` together, and nothing is opened beyond that size.
 */
export function openBlocks(
  codec: BlockCodec,
  blocks: readonly Uint8Array[],
  plainBytes: number,
): Uint8Array[] | undefined {
  const sizes = blocks.map((block) => {
    const size = zstdContentSize(block);
    return size.kind === "known" && size.bytes <= OPENED_BLOCK_BYTES_MAX ? size.bytes : Infinity;
  });
  if (sizes.reduce((sum, size) => sum + size, 0) !== plainBytes) return undefined;
  const all = decompressTogether(blocks, plainBytes);
  if (all !== undefined) return all.ok && all.bytes.length === plainBytes ? [all.bytes] : undefined;
  const opened = blocks.map((block, at) => codec.decompress(block, sizes[at] ?? 0));
  return opened.every((batches) => batches !== undefined) ? opened : undefined;
}
