import { readInt32, readLittleEndian, readUint8 } from "./integers.ts";
import { LzOutput } from "./lz-output.ts";

// A Snappy part is its uncompressed size, followed by literals (bytes to copy from the input) and
// matches (bytes to repeat from earlier output). The input is one part, or several in the xerial
// framing of Java's clients: this magic, two version numbers, then each part after its length. The
// two cannot be confused: read as a part, the magic would start with a match before any output.
const XERIAL_MAGIC = [0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0];
const XERIAL_HEADER_BYTES = 16;

/** Largest ratio of output to input: a match takes 3 bytes and yields at most 64. */
const EXPANSION_MAX = 22;
const SIZE_FIELD_BYTES_MAX = 5;
/** A longer literal stores its length in the 1 to 4 bytes after the tag. */
const SHORT_LITERAL_BYTES_MAX = 60;

/** One part: its compressed bytes and the size that it declares. */
interface SnappyPart {
  readonly position: number;
  readonly end: number;
  readonly outputBytes: number;
}

/**
 * Decompresses Snappy's format, with or without the framing of Java's clients. At most `maxBytes`
 * are returned, whatever size the input declares.
 */
export function decodeSnappy(
  bytes: Uint8Array,
  maxBytes: number,
): Uint8Array | "damaged" | "too-large" {
  const parts = partsOf(bytes);
  if (parts === undefined) return "damaged";
  const outputBytes = parts.reduce((sum, part) => sum + part.outputBytes, 0);
  if (outputBytes > maxBytes) return "too-large";
  const output = new LzOutput({ expectedBytes: outputBytes, maxBytes: outputBytes });
  for (const part of parts) {
    const endBytes = output.sizeBytes + part.outputBytes;
    if (!decodePart(bytes, part, output) || output.sizeBytes !== endBytes) return "damaged";
  }
  return output.finish();
}

function partsOf(bytes: Uint8Array): readonly SnappyPart[] | undefined {
  if (!XERIAL_MAGIC.every((byte, index) => bytes[index] === byte)) {
    const only = partAt(bytes, 0, bytes.length);
    return only && [only];
  }
  const parts: SnappyPart[] = [];
  let position = XERIAL_HEADER_BYTES;
  while (position < bytes.length) {
    const start = position + 4;
    position = start + readInt32(bytes, position);
    const part = position > bytes.length ? undefined : partAt(bytes, start, position);
    if (part === undefined) return undefined;
    parts.push(part);
  }
  return position === bytes.length && parts.length > 0 ? parts : undefined;
}

/** Reads a part's declared output size; undefined when it is malformed or impossibly large. */
function partAt(bytes: Uint8Array, start: number, end: number): SnappyPart | undefined {
  let outputBytes = 0;
  for (let index = 0; index < SIZE_FIELD_BYTES_MAX && start + index < end; index++) {
    const byte = bytes[start + index] ?? 0;
    outputBytes += (byte & 0x7f) * 2 ** (7 * index);
    if (byte >= 0x80) continue;
    const position = start + index + 1;
    return outputBytes <= (end - position) * EXPANSION_MAX
      ? { position, end, outputBytes }
      : undefined;
  }
  return undefined;
}

/**
 * Appends a part's output; false when the part is damaged. Each element starts with a tag whose low
 * two bits are its kind: 0 is a literal; 1, 2 and 3 are matches with a distance of 11, 16 and 32
 * bits.
 */
function decodePart(bytes: Uint8Array, part: SnappyPart, output: LzOutput): boolean {
  const { end } = part;
  let { position } = part;
  while (position < end) {
    const tag = bytes[position++] as number;
    const kind = tag & 3;
    let length = (tag >>> 2) + 1;
    if (kind === 0) {
      const fieldBytes = length - SHORT_LITERAL_BYTES_MAX;
      if (fieldBytes > 0) {
        length = readLittleEndian(bytes, position, fieldBytes) + 1;
        position += fieldBytes;
      }
      const start = position;
      position += length;
      if (position > end || !output.appendLiteral(bytes, start, position)) return false;
      continue;
    }
    let distance = readUint8(bytes, position++);
    if (kind === 1) {
      distance |= (tag >>> 5) << 8;
      length = ((tag >>> 2) & 7) + 4;
    } else {
      distance |= readUint8(bytes, position++) << 8;
      if (kind === 3) {
        distance += readLittleEndian(bytes, position, 2) * 65_536;
        position += 2;
      }
    }
    if (!output.appendRepeated(distance, length)) return false;
  }
  return position === end;
}
