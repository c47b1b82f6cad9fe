// Reads the header of a zstd frame (RFC 8878, 3.1.1.1) before decompression, because a decoder that
// trusts the declared content size would allocate that much for a malicious frame.

/**
 * The declared content size of a frame; "unknown" when it declares none, "invalid" when the bytes
 * are not a frame.
 */
export type ZstdContentSize =
  | { readonly kind: "known"; readonly bytes: number }
  | { readonly kind: "unknown" }
  | { readonly kind: "invalid" };

const FRAME_MAGIC = [0x28, 0xb5, 0x2f, 0xfd];
/** A skippable frame begins with a byte from 50 to 5F, then these. */
const SKIPPABLE_MAGIC = [0x2a, 0x4d, 0x18];
/** The magic number, then the size of the frame's data: 4 bytes each, little-endian. */
const SKIPPABLE_HEADER_BYTES = 8;
/** Size of the dictionary id, by the low two bits of the header's descriptor byte. */
const DICTIONARY_ID_BYTES = [0, 1, 2, 4];
const SINGLE_SEGMENT_BIT = 0x20;

/**
 * The bytes from the first frame with content. Encoders may write skippable frames before it, with
 * data of their own (RFC 8878, 3.1.2).
 */
export function withoutSkippableFrames(bytes: Uint8Array): Uint8Array {
  let start = 0;
  while (
    ((bytes[start] ?? 0) & 0xf0) === 0x50 &&
    SKIPPABLE_MAGIC.every((byte, index) => bytes[start + 1 + index] === byte) &&
    start + SKIPPABLE_HEADER_BYTES <= bytes.length
  ) {
    let sizeBytes = 0;
    for (let at = 7; at >= 4; at--) sizeBytes = sizeBytes * 256 + (bytes[start + at] ?? 0);
    start += SKIPPABLE_HEADER_BYTES + sizeBytes;
  }
  return bytes.subarray(start);
}

/** Reads the content size of the first frame in `bytes`. */
export function zstdContentSize(bytes: Uint8Array): ZstdContentSize {
  const descriptor = bytes[4];
  if (descriptor === undefined || FRAME_MAGIC.some((byte, index) => bytes[index] !== byte)) {
    return { kind: "invalid" };
  }
  const isSingleSegment = (descriptor & SINGLE_SEGMENT_BIT) !== 0;
  const dictionaryBytes = DICTIONARY_ID_BYTES[descriptor & 3] ?? 0;
  // Before the content size come the magic number (4 bytes), the descriptor (1), the window size
  // (1, absent in a single segment) and the dictionary id.
  const position = 5 + (isSingleSegment ? 0 : 1) + dictionaryBytes;
  const sizeFlag = descriptor >>> 6;
  const fieldBytes = sizeFlag === 0 ? (isSingleSegment ? 1 : 0) : 2 ** sizeFlag;
  if (position + fieldBytes > bytes.length) return { kind: "invalid" };
  if (fieldBytes === 0) return { kind: "unknown" };
  let size = 0;
  for (let index = fieldBytes - 1; index >= 0; index--) {
    size = size * 256 + (bytes[position + index] ?? 0);
  }
  // A field of two bytes holds the size minus 256.
  return { kind: "known", bytes: fieldBytes === 2 ? size + 256 : size };
}
