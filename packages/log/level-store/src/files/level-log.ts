import { crc32c } from "@stratalog/record-batch";
import { uint32At } from "./byte-cursor.ts";

// LevelDB's log format, for its write-ahead log and its manifest: blocks of 32 KiB with records of
// a masked CRC-32C (4 bytes), a length (2), a type (1) and data. The end of a block without room
// for a header is zero.
const BLOCK_BYTES = 32 * 1024;
const HEADER_BYTES = 7;
/** A record is stored in full, or split over blocks into a first, middle and last pieces. */
const TYPES = { full: 1, first: 2, middle: 3, last: 4 } as const;

/** An invalid place in a file. */
export interface LevelFinding {
  readonly file: string;
  readonly position: number;
  readonly reason: string;
}

/** The records of a log, and its first invalid place. */
export interface LevelLog {
  readonly records: readonly Uint8Array[];
  readonly flaw: { readonly position: number; readonly reason: string } | undefined;
}

/**
 * Reverses LevelDB's masking of stored checksums, which keeps checksums of data that contains
 * checksums reliable.
 */
export function unmaskedCrc(stored: number): number {
  const rotated = (stored - 0xa282ead8) >>> 0;
  return ((rotated >>> 17) | (rotated << 15)) >>> 0;
}

/** Reads a log up to its end or its first flaw. A flaw at the very end may be a torn write. */
export function readLevelLog(bytes: Uint8Array): LevelLog {
  const records: Uint8Array[] = [];
  let pieces: Uint8Array[] = [];
  let position = 0;
  const flawed = (reason: string): LevelLog => ({ records, flaw: { position, reason } });
  while (position < bytes.length) {
    const blockEnd = Math.min(bytes.length, blockEndAfter(position));
    if (blockEnd - position < HEADER_BYTES) {
      if (bytes.subarray(position, blockEnd).some((byte) => byte !== 0)) {
        return flawed("the end of a block is not empty");
      }
      position = blockEnd;
      continue;
    }
    const length = (bytes[position + 4] ?? 0) + (bytes[position + 5] ?? 0) * 256;
    const end = position + HEADER_BYTES + length;
    if (end > blockEndAfter(position)) return flawed("a record reaches beyond its block");
    if (end > bytes.length) return flawed("a record is incomplete");
    const crc = crc32c(bytes, position + 6, end);
    if (crc !== unmaskedCrc(uint32At(bytes, position))) {
      return flawed("a record fails its checksum");
    }
    const type = bytes[position + 6] ?? 0;
    const data = bytes.subarray(position + HEADER_BYTES, end);
    const isFirst = type === TYPES.full || type === TYPES.first;
    // The type must be known. A record may begin only when none is open, and continue only when one
    // is.
    if (type < TYPES.full || type > TYPES.last || isFirst !== (pieces.length === 0)) {
      return flawed(`a record of type ${type} where none may be`);
    }
    pieces.push(data);
    if (type === TYPES.full || type === TYPES.last) {
      records.push(Buffer.concat(pieces));
      pieces = [];
    }
    position = end;
  }
  if (pieces.length > 0) return flawed("the last record is incomplete");
  return { records, flaw: undefined };
}

function blockEndAfter(position: number): number {
  return (Math.floor(position / BLOCK_BYTES) + 1) * BLOCK_BYTES;
}
