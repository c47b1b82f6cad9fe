import { FLAG, headerChecksum, MAGIC, PLAIN_BLOCK_BIT, VERSION_1 } from "./lz4.ts";
import { LONG_LENGTH, MATCH_BYTES_MIN } from "./lz4-block.ts";

/** With the content's size, so that a reader allocates once. lz4.ts has the format. */
const HEADER_BYTES = 15;
/** As Kafka's Java client writes them. A distance within a block always fits its two bytes. */
const BLOCK_BYTES = 64 * 1024;
/** That size in the header. */
const BLOCK_64_KIB = 0x40;
const BLOCK_SIZE_BYTES = 4;
/** A block ends with five literals, and its last match begins twelve bytes before its end. */
const LAST_LITERAL_BYTES = 5;
const LAST_MATCH_BYTES = 12;
const HASH_BITS = 13;
/** The search takes longer steps for every 2^this misses, and so skips over random bytes. */
const SKIP_BITS = 5;

/** One block of the input, and the whole output. */
interface Views {
  readonly block: DataView;
  readonly target: DataView;
}

/** By the hash of some bytes: where in the block they were seen last. */
const seen = new Uint16Array(1 << HASH_BITS);

/** The size that the output of `encodeLz4` needs. */
export function lz4BytesMax(inputBytes: number): number {
  const blockCount = Math.ceil(inputBytes / BLOCK_BYTES);
  // A block is encoded before it is known to be stored plain, with a length byte for 255 literals.
  const slackBytes = 2 * Math.ceil(BLOCK_BYTES / 255);
  return HEADER_BYTES + inputBytes + (blockCount + 1) * BLOCK_SIZE_BYTES + slackBytes;
}

/** Compresses `input` into one LZ4 frame at the start of `output`. Returns the frame's size. */
export function encodeLz4(input: Uint8Array, output: Uint8Array): number {
  const target = viewOf(output);
  target.setUint32(0, MAGIC, true);
  target.setUint8(4, VERSION_1 | FLAG.independentBlocks | FLAG.contentSize);
  target.setUint8(5, BLOCK_64_KIB);
  target.setBigUint64(6, BigInt(input.length), true);
  target.setUint8(14, headerChecksum(output, 14));
  let position = HEADER_BYTES;
  for (let from = 0; from < input.length; from += BLOCK_BYTES) {
    const block = input.subarray(from, from + BLOCK_BYTES);
    const start = position + BLOCK_SIZE_BYTES;
    const sizeBytes = encodeBlock({ block: viewOf(block), target }, start) - start;
    const isPlain = sizeBytes >= block.length;
    if (isPlain) output.set(block, start);
    target.setUint32(position, isPlain ? PLAIN_BLOCK_BIT + block.length : sizeBytes, true);
    position = start + Math.min(sizeBytes, block.length);
  }
  target.setUint32(position, 0);
  return position + BLOCK_SIZE_BYTES;
}

/** Takes the first match that the table offers. Returns the position after the block. */
function encodeBlock(views: Views, start: number): number {
  const { block, target } = views;
  const searchEnd = block.byteLength - LAST_MATCH_BYTES;
  const matchEnd = block.byteLength - LAST_LITERAL_BYTES;
  seen.fill(0);
  let position = start;
  let literalStart = 0;
  let missCount = 0;
  for (let at = 1; at < searchEnd;) {
    const word = block.getInt32(at, true);
    const slot = slotOf(word, block.getInt32(at + 4, true));
    const earlier = seen[slot] as number;
    seen[slot] = at;
    if (block.getInt32(earlier, true) !== word) {
      at += 1 + (missCount++ >> SKIP_BITS);
      continue;
    }
    const distance = at - earlier;
    const end = endOfMatch(block, at + MATCH_BYTES_MIN, distance, matchEnd);
    const extraBytes = end - at - MATCH_BYTES_MIN;
    const token = position;
    position = writeLiterals(views, literalStart, at, position);
    target.setUint8(token, target.getUint8(token) | Math.min(extraBytes, LONG_LENGTH));
    target.setUint16(position, distance, true);
    position = writeLongLength(target, position + 2, extraBytes);
    at = literalStart = end;
    missCount = 0;
  }
  return writeLiterals(views, literalStart, block.byteLength, position);
}

/** Eight bytes choose the slot: four find short matches that cost more time and hide long ones. */
function slotOf(word: number, next: number): number {
  return (Math.imul(word, 0x9e3779b1) ^ Math.imul(next, 0x85ebca77)) >>> (32 - HASH_BITS);
}

/** The first position from `from` on whose byte differs from the one `distance` before it. */
function endOfMatch(block: DataView, from: number, distance: number, limit: number): number {
  for (let at = from; at < limit; at += 4) {
    const difference = block.getInt32(at) ^ block.getInt32(at - distance);
    if (difference !== 0) return Math.min(limit, at + (Math.clz32(difference) >> 3));
  }
  return limit;
}

/** Writes a token without a match length, and the literals. Returns the position after them. */
function writeLiterals({ block, target }: Views, from: number, to: number, token: number): number {
  target.setUint8(token, Math.min(to - from, LONG_LENGTH) << 4);
  let position = writeLongLength(target, token + 1, to - from);
  let at = from;
  for (; at + 4 <= to; at += 4, position += 4)
    target.setInt32(position, block.getInt32(at, true), true);
  while (at < to) target.setUint8(position++, block.getUint8(at++));
  return position;
}

/** Writes the part of a length that its four bits in the token cannot hold. */
function writeLongLength(target: DataView, start: number, length: number): number {
  let position = start;
  for (let rest = length - LONG_LENGTH; rest >= 0; rest -= 255) {
    target.setUint8(position++, Math.min(rest, 255));
  }
  return position;
}

function viewOf({ buffer, byteOffset, byteLength }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, byteLength);
}
