// Finds zstd frames by their magic number (RFC 8878, 3.1.1) and knows no format of ours, so it also
// opens blocks that no table or checkpoint leads to any more.
import { zstdCodec } from "../../../packages/formats/record-batch/src/node/zstd.ts";

const MAGIC = Buffer.from([0x28, 0xb5, 0x2f, 0xfd]);
const BLOCK_HEADER_BYTES = 3;
/** A block of this type repeats its one byte. */
const RUN_BLOCK = 1;
/** At most so many bytes lie between two slices of a record. */
const HEADERS_BYTES_MAX = 64;
const CONTENT_BYTES_MAX = 64 * 1024 * 1024;

/** A frame, which is in the bytes [position, endPosition). */
export interface ZstdFrame {
  readonly position: number;
  readonly endPosition: number;
  readonly content: Buffer;
}

/** The frames that can be opened, in order. */
export function zstdFramesIn(all: Uint8Array): readonly ZstdFrame[] {
  const [bytes, frames] = [bufferOf(all), [] as ZstdFrame[]];
  for (let position = bytes.indexOf(MAGIC); position >= 0;) {
    const endPosition = endOfFrame(bytes, position);
    const opened = zstdCodec.decompress(bytes.subarray(position, endPosition), CONTENT_BYTES_MAX);
    if (opened.ok) frames.push({ position, endPosition, content: bufferOf(opened.bytes) });
    position = bytes.indexOf(MAGIC, opened.ok ? endPosition : position + 1);
  }
  return frames;
}

/** The bytes themselves, then with each frame replaced by its content, and so on while any is left. */
export function layersOf(all: Uint8Array): readonly Buffer[] {
  const [bytes, frames] = [bufferOf(all), zstdFramesIn(all)];
  if (frames.length === 0) return [bytes];
  const parts = frames.flatMap(({ endPosition, content }, at) => [
    content,
    bytes.subarray(endPosition, frames[at + 1]?.position),
  ]);
  return [bytes, ...layersOf(Buffer.concat([bytes.subarray(0, frames[0]?.position), ...parts]))];
}

/** Whether a file or an object has a text, either plain or compressed with zstd. */
export function hasText(bytes: Uint8Array, text: string): boolean {
  return isInLayers(layersOf(bytes), text);
}

/** A large record is compressed in slices, so a text also counts if headers divide it in two. */
export function isInLayers(layers: readonly Buffer[], text: string): boolean {
  const wanted = Buffer.from(text);
  return layers.some(
    (layer, depth) => layer.includes(wanted) || (depth > 0 && hasDivided(layer, wanted)),
  );
}

function hasDivided(bytes: Buffer, text: Buffer): boolean {
  const middle = text.length >> 1;
  if (middle === 0) return false;
  const isDividedIn = (near: Buffer): boolean =>
    Array.from(text.keys()).some((cut) => {
      const head = near.indexOf(text.subarray(0, cut));
      return cut > 0 && head >= 0 && near.includes(text.subarray(cut), head + cut);
    });
  // One half is whole wherever the cut is.
  const halves = [
    { half: text.subarray(0, middle), leadBytes: 0 },
    { half: text.subarray(middle), leadBytes: middle + HEADERS_BYTES_MAX },
  ];
  return halves.some(({ half, leadBytes }) => {
    for (let at = bytes.indexOf(half); at >= 0; at = bytes.indexOf(half, at + 1)) {
      const start = at - leadBytes;
      const near = bytes.subarray(Math.max(0, start), start + text.length + HEADERS_BYTES_MAX);
      if (isDividedIn(near)) return true;
    }
    return false;
  });
}

/** The decoder refuses bytes after a frame, so this follows the headers of its blocks. */
function endOfFrame(bytes: Buffer, position: number): number {
  const descriptor = bytes[position + MAGIC.length] ?? 0;
  const [sizeFlag, isSingleSegment] = [descriptor >> 6, (descriptor & 0x20) !== 0];
  const windowBytes = isSingleSegment ? 0 : 1;
  const dictionaryBytes = (1 << (descriptor & 3)) >> 1;
  const sizeBytes = sizeFlag === 0 ? Number(isSingleSegment) : 1 << sizeFlag;
  const checksumBytes = descriptor & 4;
  let at = position + MAGIC.length + 1 + windowBytes + dictionaryBytes + sizeBytes;
  while (at + BLOCK_HEADER_BYTES <= bytes.length) {
    const header = bytes.readUIntLE(at, BLOCK_HEADER_BYTES);
    at += BLOCK_HEADER_BYTES + (((header >> 1) & 3) === RUN_BLOCK ? 1 : header >> 3);
    if ((header & 1) === 1) return at + checksumBytes;
  }
  return bytes.length;
}

function bufferOf({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}
