import { OPENED_BLOCK_BYTES_MAX, type BlockCodec } from "../core/codec.ts";
import { crc32c } from "../core/crc32c.ts";
import { zstdContentSize } from "../core/zstd-frame.ts";
import { zstdCodec } from "./zstd.ts";

/** Brokers compress all of their history, so they take the fastest of the regular levels. */
const LEVEL = 1;

/** The codec of compressed history. */
export const blockCodec: BlockCodec = {
  compress: (bytes) => zstdCodec.compress(bytes, LEVEL),
  decompress(block, sizeBytes) {
    // A frame that states another size is refused before any memory is allocated for it.
    const stated = zstdContentSize(block);
    if (stated.kind !== "known" || stated.bytes !== sizeBytes) return undefined;
    const result = zstdCodec.decompress(block, sizeBytes);
    return result.ok ? result.bytes : undefined;
  },
};

/** The checksum that covers blocks on their way from a broker to a reader. */
export function crcOfBlocks(blocks: readonly Uint8Array[]): number {
  return blocks.reduce((crc, block) => crc32c(block, 0, block.length, crc), 0);
}

/**
 * The batches in a broker's blocks, one after another. Undefined unless they have exactly
 * `plainBytes` together, and nothing is opened beyond that size.
 */
export function openBlocks(
  blocks: readonly Uint8Array[],
  plainBytes: number,
): Uint8Array | undefined {
  const sizes = blocks.map((block) => {
    const size = zstdContentSize(block);
    return size.kind === "known" && size.bytes <= OPENED_BLOCK_BYTES_MAX ? size.bytes : Infinity;
  });
  if (sizes.reduce((sum, size) => sum + size, 0) !== plainBytes) return undefined;
  // The blocks are opened together, because each call of zlib makes a stream and a context.
  return blockCodec.decompress(Buffer.concat(blocks), plainBytes);
}
