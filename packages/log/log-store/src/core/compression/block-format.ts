import {
  type BlockCodec,
  crc32c,
  OPENED_BLOCK_BYTES_MAX,
  readUint32,
  writeInt32,
  writeInt64,
} from "@stratalog/record-batch";
import { joinSplitFrames, type SplitFrames } from "./split-frames.ts";

// One block of a compressed segment: this header, the notes, then the batches. Big-endian.
//
//   0  4  CRC-32C of the rest of the block     20  4  size of the batches
//   4  4  size of the whole block              24  4  number of batches
//   8  4  size of the plain bytes              28  4  size of the notes
//  12  4  start offset, less the segment's     32  4  size of the notes as they are stored
//  16  4  end offset, less the segment's
//
// The batches are one zstd frame, or absent. The notes are a zstd frame if that is smaller.
// Zstd does not notice most flipped bits, so every read checks the checksum first. Its seed names the
// block's place, so that a block which the disk wrote to a wrong address fails too.
export const BLOCK_HEADER_BYTES = 36;

/** The plain bytes of one block. The SDK refuses a block that has more batches than this. */
export const BLOCK_PLAIN_BYTES_MAX: number = OPENED_BLOCK_BYTES_MAX;

/** No block is larger in its file, however badly it compresses. */
export const STORED_BLOCK_BYTES_MAX: number = 2 * BLOCK_PLAIN_BYTES_MAX;

const CRC_POLYNOMIAL = 0x82f63b78;
/** The bytes of a checksum's seed from the position on. */
const POSITION_AND_INDEX_BYTES = 12;

/** The segment that blocks belong to. All replicas of a group can use the same blocks. */
export interface BlockOwner {
  readonly group: number;
  readonly baseIndex: number;
  readonly baseOffset: number;
}

/** What a block's header says. Offsets are relative to the segment's. */
export interface BlockHeader {
  readonly storedBytes: number;
  readonly plainBytes: number;
  readonly startOffset: number;
  readonly endOffset: number;
  readonly batchBytes: number;
  readonly batchCount: number;
}

/** A block whose checksum is right. Its parts are still compressed. */
export interface StoredBlock extends BlockHeader {
  readonly noteBytes: number;
  readonly notes: Uint8Array;
  readonly batches: Uint8Array;
}

/** The seed of the checksum of what stands for a plain position of a segment. */
export function seedOf({ group, baseIndex }: BlockOwner, position: number): number {
  const place = new Uint8Array(16);
  writeInt32(place, 0, group);
  writeInt32(place, 4, position);
  writeInt64(place, 8, baseIndex);
  return crc32c(place);
}

/** The block for the bytes that begin at a plain position. */
export function encodeBlock(
  split: SplitFrames,
  place: { readonly owner: BlockOwner; readonly position: number },
  codec: BlockCodec,
): Uint8Array {
  const smallNotes = codec.compress(split.notes);
  const notes = smallNotes.length < split.notes.length ? smallNotes : split.notes;
  const batches = split.batchCount > 0 ? codec.compress(split.batches) : split.batches;
  const block = new Uint8Array(BLOCK_HEADER_BYTES + notes.length + batches.length);
  writeInt32(block, 4, block.length);
  writeInt32(block, 8, split.plainBytes);
  writeInt32(block, 12, split.startOffset - place.owner.baseOffset);
  writeInt32(block, 16, split.endOffset - place.owner.baseOffset);
  writeInt32(block, 20, split.batches.length);
  writeInt32(block, 24, split.batchCount);
  writeInt32(block, 28, split.notes.length);
  writeInt32(block, 32, notes.length);
  block.set(notes, BLOCK_HEADER_BYTES);
  block.set(batches, BLOCK_HEADER_BYTES + notes.length);
  writeInt32(block, 0, crc32c(block, 4, block.length, seedOf(place.owner, place.position)));
  return block;
}

/** Reads the header at the start of `bytes`, without verifying it. */
export function blockHeaderOf(bytes: Uint8Array): BlockHeader {
  return {
    storedBytes: readUint32(bytes, 4),
    plainBytes: readUint32(bytes, 8),
    startOffset: readUint32(bytes, 12),
    endOffset: readUint32(bytes, 16),
    batchBytes: readUint32(bytes, 20),
    batchCount: readUint32(bytes, 24),
  };
}

/** Whether a position has sizes that fit a block, and `bytes` hold all of that block. */
export function mayBeginBlock(bytes: Uint8Array, at: number): boolean {
  if (at + BLOCK_HEADER_BYTES > bytes.length) return false;
  const [storedBytes, plainBytes] = [readUint32(bytes, at + 4), readUint32(bytes, at + 8)];
  if (plainBytes === 0 || plainBytes > BLOCK_PLAIN_BYTES_MAX) return false;
  const [batchBytes, noteBytes] = [readUint32(bytes, at + 20), readUint32(bytes, at + 28)];
  const storedNoteBytes = readUint32(bytes, at + 32);
  const storedBatchBytes = storedBytes - BLOCK_HEADER_BYTES - storedNoteBytes;
  return (
    storedBytes <= Math.min(STORED_BLOCK_BYTES_MAX, bytes.length - at) &&
    (batchBytes === 0 ? storedBatchBytes === 0 : storedBatchBytes > 0) &&
    batchBytes < plainBytes &&
    storedNoteBytes > 0 &&
    storedNoteBytes <= noteBytes &&
    batchBytes + noteBytes <= 2 * BLOCK_PLAIN_BYTES_MAX
  );
}

/**
 * The one plain position for which a block's checksum is right. A damaged block has one too, which
 * is as good as random. A right `guess` saves most of the work.
 */
export function positionOfBlock(bytes: Uint8Array, owner: BlockOwner, guess: number): number {
  // A CRC is linear. So running the difference between two of them backwards, up to the position
  // in the seed, gives the difference between their positions.
  let crc = crc32c(bytes, 4, bytes.length, seedOf(owner, guess)) ^ readUint32(bytes, 0);
  if (crc === 0) return guess;
  for (let bits = 8 * (POSITION_AND_INDEX_BYTES + bytes.length - 4); bits > 0; bits--) {
    crc = crc < 0 ? ((crc ^ CRC_POLYNOMIAL) << 1) | 1 : crc << 1;
  }
  const difference = Uint8Array.of(crc, crc >>> 8, crc >>> 16, crc >>> 24);
  return (guess ^ readUint32(difference, 0)) >>> 0;
}

/** Undefined unless `bytes` are exactly the intact block of a plain position. */
export function decodeBlock(
  bytes: Uint8Array,
  owner: BlockOwner,
  position: number,
): StoredBlock | undefined {
  if (bytes.length < BLOCK_HEADER_BYTES || readUint32(bytes, 4) !== bytes.length) return undefined;
  const crc = crc32c(bytes, 4, bytes.length, seedOf(owner, position));
  if (crc !== readUint32(bytes, 0)) return undefined;
  const header = blockHeaderOf(bytes);
  const noteBytes = readUint32(bytes, 28);
  // These sizes decide how much memory the block gets when it is opened.
  if (header.batchBytes + noteBytes > 2 * BLOCK_PLAIN_BYTES_MAX) return undefined;
  const notesEnd = BLOCK_HEADER_BYTES + readUint32(bytes, 32);
  const notes = bytes.subarray(BLOCK_HEADER_BYTES, notesEnd);
  return { ...header, noteBytes, notes, batches: bytes.subarray(notesEnd) };
}

/** Writes a block's plain bytes as `joinSplitFrames` does. False if it cannot be decompressed. */
export function openBlock(
  block: StoredBlock,
  { group, codec }: { readonly group: number; readonly codec: BlockCodec },
  target: Uint8Array,
  position: number,
): boolean {
  const { noteBytes, batchBytes } = block;
  const notes =
    block.notes.length === noteBytes ? block.notes : codec.decompress(block.notes, noteBytes);
  const batches = batchBytes === 0 ? block.batches : codec.decompress(block.batches, batchBytes);
  if (notes === undefined || batches === undefined) return false;
  joinSplitFrames({ batches, notes }, group, target, position);
  return true;
}
