import { blockCodec } from "./block-codec.ts";

/** A block that keeps more than this share of its size is not worth opening at every read. */
const COMPRESSED_SHARE_MAX = 2 / 3;

/** Compresses and opens blocks of megabytes. That takes milliseconds, so brokers use a thread. */
export interface BlockTasks {
  /** Joins the parts into one zstd frame. Resolves to undefined if they should stay plain. */
  readonly compress: (parts: readonly Uint8Array[]) => Promise<Uint8Array | undefined>;
  /** As `BlockCodec.decompress`. */
  readonly decompress: (block: Uint8Array, sizeBytes: number) => Promise<Uint8Array | undefined>;
}

/** Does the work in the calling thread. */
export const blockTasks: BlockTasks = {
  compress: (parts) => Promise.try(compressParts, parts),
  decompress: (block, sizeBytes) => Promise.resolve(blockCodec.decompress(block, sizeBytes)),
};

function compressParts(parts: readonly Uint8Array[]): Uint8Array | undefined {
  const bytes = parts.length === 1 ? (parts[0] as Uint8Array) : Buffer.concat(parts);
  const block = blockCodec.compress(bytes);
  if (block.length > bytes.length * COMPRESSED_SHARE_MAX) return undefined;
  // The block may become the only copy of its records, so the codec is not taken at its word.
  const opened = blockCodec.decompress(block, bytes.length);
  return opened !== undefined && Buffer.compare(opened, bytes) === 0 ? block : undefined;
}
