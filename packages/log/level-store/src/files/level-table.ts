import { crc32c, decodeSnappy } from "@stratalog/record-batch";
import { ByteCursor, FormatError, uint32At } from "./byte-cursor.ts";
import { unmaskedCrc } from "./level-log.ts";

// LevelDB's table file (.ldb), in order:
// - data blocks, then meta blocks such as filters
// - the metaindex block and the index block, which list the places of the meta and data blocks
// - a footer with the places of those two blocks, and a magic number
// Each block is followed by a trailer: its compression (1 byte) and a masked CRC-32C (4 bytes).
const FOOTER_BYTES = 48;
const TRAILER_BYTES = 5;
const MAGIC = [0x57, 0xfb, 0x80, 0x8b, 0x24, 0x75, 0x47, 0xdb];
const COMPRESSION = { none: 0, snappy: 1 } as const;
/** LevelDB makes blocks of some KiB; only a large value makes a larger one. */
const BLOCK_BYTES_MAX = 64 * 1024 * 1024;

interface BlockPlace {
  readonly position: number;
  readonly sizeBytes: number;
}

/** The first flaw found in a table file, or undefined. */
export function findTableFlaw(
  bytes: Uint8Array,
): { readonly position: number; readonly reason: string } | undefined {
  const footerPosition = Math.max(0, bytes.length - FOOTER_BYTES);
  let position = footerPosition;
  try {
    const footer = new ByteCursor(bytes.subarray(footerPosition));
    const metaindex = blockPlace(footer);
    const index = blockPlace(footer);
    footer.skipTo(FOOTER_BYTES - MAGIC.length);
    const isTable = footer.ok && MAGIC.every((byte) => byte === footer.uint8());
    if (!isTable) throw new FormatError("no table ends here");
    for (const list of [index, metaindex]) {
      position = list.position;
      const block = readBlock(bytes, list);
      for (const place of placesIn(block)) {
        position = place.position;
        readBlock(bytes, place);
      }
    }
    return undefined;
  } catch (error) {
    if (error instanceof FormatError) return { position, reason: error.message };
    throw error;
  }
}

function blockPlace(cursor: ByteCursor): BlockPlace {
  return { position: cursor.varint(), sizeBytes: cursor.varint() };
}

function readBlock(bytes: Uint8Array, place: BlockPlace): Uint8Array {
  const { position, sizeBytes } = place;
  const end = position + sizeBytes;
  if (end + TRAILER_BYTES > bytes.length) throw new FormatError("a block reaches beyond the file");
  const stored = unmaskedCrc(uint32At(bytes, end + 1));
  if (crc32c(bytes, position, end + 1) !== stored) {
    throw new FormatError("a block fails its checksum");
  }
  const block = bytes.subarray(position, end);
  const compression = bytes[end];
  if (compression === COMPRESSION.none) return block;
  if (compression !== COMPRESSION.snappy) {
    throw new FormatError(`a block has the unknown compression ${compression}`);
  }
  const decompressed = decodeSnappy(block, BLOCK_BYTES_MAX);
  if (typeof decompressed !== "string") return decompressed;
  throw new FormatError(`the compressed bytes of a block are ${decompressed}`);
}

/** The places of blocks in an index block. */
function placesIn(block: Uint8Array): readonly BlockPlace[] {
  if (block.length < 4) throw new FormatError("an index has no end");
  // The entries are followed by a list of restart points and by their count, 4 bytes each.
  const restarts = uint32At(block, block.length - 4);
  const end = block.length - 4 * (restarts + 1);
  const places: BlockPlace[] = [];
  const cursor = new ByteCursor(block);
  while (cursor.position < end) {
    // Skips the length of the prefix that this key shares with the previous one.
    cursor.varint();
    const keyBytes = cursor.varint();
    const valueBytes = cursor.varint();
    cursor.bytes(keyBytes);
    places.push(blockPlace(new ByteCursor(cursor.bytes(valueBytes))));
  }
  return places;
}
