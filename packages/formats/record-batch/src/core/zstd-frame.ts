// Reads the headers of zstd frames and their blocks (RFC 8878, 3.1) before decompression. A decoder
// that trusts a declared size would allocate that much for a malicious frame, and the decoders of
// some runtimes take a frame that is cut short for an empty one.

/**
 * The content size that frames declare together; "unknown" when one declares none, "invalid" when
 * the bytes are not whole frames.
 */
export type ZstdContentSize =
  | { readonly kind: "known"; readonly bytes: number }
  | { readonly kind: "unknown" }
  | { readonly kind: "invalid" };

const INVALID: ZstdContentSize = { kind: "invalid" };
const MAGIC_BYTES = 4;
const FRAME_MAGIC = 0xfd2fb528;
/** Skippable frames have data of an encoder's own. Their magic number may end in any four bits. */
const SKIPPABLE_MAGIC = 0x184d2a5;
/** The magic number, then the size of the frame's data. */
const SKIPPABLE_HEADER_BYTES = 8;
/** Size of the dictionary id, by the low two bits of the header's descriptor byte. */
const DICTIONARY_ID_BYTES = [0, 1, 2, 4];
const SINGLE_SEGMENT_BIT = 0x20;
const CHECKSUM_BIT = 0x04;
const CHECKSUM_BYTES = 4;
const BLOCK_HEADER_BYTES = 3;
const LAST_BLOCK_BIT = 1;
/** A block of this type has one byte, and its size says how often to repeat that. */
const RUN_BLOCK = 1;

/** Adds up the content sizes of all frames in `bytes`, which must have at least one. */
export function zstdContentSize(bytes: Uint8Array): ZstdContentSize {
  let totalBytes = 0;
  let isKnown = true;
  let hasFrame = false;
  let position = 0;
  while (position < bytes.length) {
    const magic = littleEndian(bytes, position, MAGIC_BYTES);
    if (magic >>> 4 === SKIPPABLE_MAGIC) {
      position += SKIPPABLE_HEADER_BYTES + littleEndian(bytes, position + MAGIC_BYTES, 4);
      continue;
    }
    if (magic !== FRAME_MAGIC) return INVALID;
    hasFrame = true;
    const descriptor = bytes[position + MAGIC_BYTES] ?? 0;
    const isSingleSegment = (descriptor & SINGLE_SEGMENT_BIT) !== 0;
    const dictionaryBytes = DICTIONARY_ID_BYTES[descriptor & 3] ?? 0;
    // Before the content size come the magic number, the descriptor (1 byte), the window size
    // (1, absent in a single segment) and the dictionary id.
    position += MAGIC_BYTES + 1 + (isSingleSegment ? 0 : 1) + dictionaryBytes;
    const sizeFlag = descriptor >>> 6;
    const fieldBytes = sizeFlag === 0 ? (isSingleSegment ? 1 : 0) : 2 ** sizeFlag;
    isKnown &&= fieldBytes > 0;
    // A field of two bytes holds the size minus 256.
    totalBytes += littleEndian(bytes, position, fieldBytes) + (fieldBytes === 2 ? 256 : 0);
    position = endOfBlocks(bytes, position + fieldBytes);
    if ((descriptor & CHECKSUM_BIT) !== 0) position += CHECKSUM_BYTES;
  }
  if (!hasFrame || position !== bytes.length) return INVALID;
  return isKnown ? { kind: "known", bytes: totalBytes } : { kind: "unknown" };
}

/** The position after a frame's last block; beyond the bytes if they end earlier. */
function endOfBlocks(bytes: Uint8Array, start: number): number {
  for (let position = start; position < bytes.length;) {
    const header = littleEndian(bytes, position, BLOCK_HEADER_BYTES);
    position += BLOCK_HEADER_BYTES + (((header >> 1) & 3) === RUN_BLOCK ? 1 : header >> 3);
    if ((header & LAST_BLOCK_BIT) !== 0) return position;
  }
  return Infinity;
}

function littleEndian(bytes: Uint8Array, position: number, sizeBytes: number): number {
  let value = 0;
  for (let at = position + sizeBytes - 1; at >= position; at--) {
    value = value * 256 + (bytes[at] ?? 0);
  }
  return value;
}
