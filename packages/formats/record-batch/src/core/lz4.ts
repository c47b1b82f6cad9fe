import { readLittleEndian } from "./integers.ts";
import { decodeLz4Block } from "./lz4-block.ts";
import { LzOutput } from "./lz-output.ts";
import { xxhash32 } from "./xxhash32.ts";

// LZ4's frame format (lz4_Frame_format.md), little-endian:
//
//   4  magic                     8  content size, optional       4  size of a block, 0 ends the frame
//   1  flags                     4  dictionary id, optional      …  the block
//   1  largest block             1  checksum of the header       4  checksum of the block, optional
//                                                                4  checksum of the content, optional

/** The first four bytes of a frame. */
export const MAGIC = 0x184d2204;
/** The bits of the flags. */
export const FLAG = {
  version: 0xc0,
  independentBlocks: 0x20,
  blockChecksum: 0x10,
  contentSize: 0x08,
  contentChecksum: 0x04,
  reserved: 0x02,
  dictionary: 0x01,
} as const;
/** The only version, in its bits of the flags. */
export const VERSION_1 = 0x40;
/** Set in the size of a block that is not compressed. */
export const PLAIN_BLOCK_BIT = 0x8000_0000;
/** Largest ratio of output to input: each length byte of a match adds at most 255 bytes. */
const EXPANSION_MAX = 255;
/** Usual size of the output in relation to the input. */
const EXPANSION_EXPECTED = 4;

/** The header of a frame. */
interface Lz4Frame {
  readonly hasBlockChecksum: boolean;
  readonly hasContentChecksum: boolean;
  readonly contentBytes: number | undefined;
  readonly blockBytesMax: number;
  /** Position of the first block. */
  readonly blocksStart: number;
}

/**
 * Decompresses one LZ4 frame, which must be all of the input. Matches may always reach into earlier
 * blocks, as in a frame with linked blocks. At most `maxBytes` are returned, whatever size the
 * input declares.
 */
export function decodeLz4(
  bytes: Uint8Array,
  maxBytes: number,
): Uint8Array | "damaged" | "too-large" {
  const frame = readHeader(bytes);
  if (frame === undefined) return "damaged";
  const { contentBytes } = frame;
  if (contentBytes !== undefined) {
    if (contentBytes > bytes.length * EXPANSION_MAX) return "damaged";
    if (contentBytes > maxBytes) return "too-large";
  }
  const expectedBytes = contentBytes ?? bytes.length * EXPANSION_EXPECTED;
  const output = new LzOutput({ expectedBytes, maxBytes });
  const end = decodeBlocks(bytes, frame, output);
  if (end === undefined) return output.isTooLarge ? "too-large" : "damaged";
  const content = output.finish();
  if (contentBytes !== undefined && content.length !== contentBytes) return "damaged";
  if (!frame.hasContentChecksum) return end === bytes.length ? content : "damaged";
  const isWhole = end + 4 === bytes.length;
  return isWhole && readUint32(bytes, end) === xxhash32(content, 0, content.length)
    ? content
    : "damaged";
}

/** The second byte of the hash of the fields between the magic and `end`. */
export function headerChecksum(frame: Uint8Array, end: number): number {
  return (xxhash32(frame, 4, end) >>> 8) & 0xff;
}

function readHeader(bytes: Uint8Array): Lz4Frame | undefined {
  const flags = bytes[4] ?? 0;
  if (readUint32(bytes, 0) !== MAGIC || (flags & FLAG.version) !== VERSION_1) return undefined;
  // A frame that needs a dictionary cannot be decoded: it carries only the dictionary's id.
  if ((flags & (FLAG.reserved | FLAG.dictionary)) !== 0) return undefined;
  const hasContentSize = (flags & FLAG.contentSize) !== 0;
  const end = hasContentSize ? 14 : 6;
  if (bytes[end] !== headerChecksum(bytes, end)) return undefined;
  // 4 to 7 stand for a largest block of 64 KiB, 256 KiB, 1 MiB and 4 MiB.
  const sizeNumber = (bytes[5] ?? 0) >>> 4;
  if (sizeNumber < 4 || sizeNumber > 7) return undefined;
  return {
    hasBlockChecksum: (flags & FLAG.blockChecksum) !== 0,
    hasContentChecksum: (flags & FLAG.contentChecksum) !== 0,
    contentBytes: hasContentSize
      ? readUint32(bytes, 6) + readUint32(bytes, 10) * 2 ** 32
      : undefined,
    blockBytesMax: 4 ** (sizeNumber + 4),
    blocksStart: end + 1,
  };
}

/**
 * Decodes all blocks into `output` and returns the position after the end mark. Undefined when a
 * block is damaged or the output exceeds its limit.
 */
function decodeBlocks(bytes: Uint8Array, frame: Lz4Frame, output: LzOutput): number | undefined {
  let position = frame.blocksStart;
  while (position + 4 <= bytes.length) {
    const size = readUint32(bytes, position);
    const start = position + 4;
    if (size === 0) return start;
    const isPlain = size >= PLAIN_BLOCK_BIT;
    const end = start + (isPlain ? size - PLAIN_BLOCK_BIT : size);
    if (end > bytes.length) return undefined;
    const outputStart = output.sizeBytes;
    const isDecoded = isPlain
      ? output.appendLiteral(bytes, start, end)
      : decodeLz4Block(bytes, start, end, output);
    if (!isDecoded || output.sizeBytes - outputStart > frame.blockBytesMax) return undefined;
    position = end;
    if (!frame.hasBlockChecksum) continue;
    if (readUint32(bytes, end) !== xxhash32(bytes, start, end)) return undefined;
    position += 4;
  }
  return undefined;
}

function readUint32(bytes: Uint8Array, position: number): number {
  return readLittleEndian(bytes, position, 4);
}
