// A read by key needs only a few records of a batch. So a large batch is divided into pieces,
// which can be read from the disk and decoded without the rest.
import { BATCH_HEADER_BYTES, compressionTypeOf } from "./header.ts";
import { type PickedRecord, pickedAt } from "./picked-records.ts";
import { plainSection, RecordCursor } from "./record-cursor.ts";

/**
 * A record that is this many times as large as a piece starts a new piece. A read of the records
 * before it then need not load it.
 */
const LARGE_RECORD_FACTOR = 4;

/** What a piece's records need of their batch's header. */
export interface PieceBase {
  readonly baseOffset: number;
  /** The time of all records with `isLogAppendTime`, and otherwise the base of their times. */
  readonly timestampMs: number;
  readonly isLogAppendTime: boolean;
}

/** Whole records in [start, end) of a batch. None has an offset below `offset`. */
export interface BatchPiece {
  readonly offset: number;
  readonly start: number;
  end: number;
}

/**
 * Divides the records of a batch into pieces that end as soon as they have `sizeBytes`. Undefined
 * for a compressed or malformed batch.
 */
export function batchPiecesOf(
  batch: Uint8Array,
  sizeBytes: number,
): { readonly base: PieceBase; readonly pieces: readonly BatchPiece[] } | undefined {
  if (compressionTypeOf(batch, 0) !== "none") return undefined;
  const section = plainSection(batch, 0);
  const { baseOffset, baseTimestamp, logAppendTimestamp } = section;
  const cursor = new RecordCursor(section);
  let piece = { offset: baseOffset, start: BATCH_HEADER_BYTES, end: BATCH_HEADER_BYTES };
  const pieces = [piece];
  for (let previousOffset = baseOffset - 1; cursor.next(); previousOffset = cursor.offset) {
    const { offset, recordEnd } = cursor;
    if (offset <= previousOffset) return undefined;
    const pieceBytes = piece.end - piece.start;
    const isLargeRecord = recordEnd - piece.end >= LARGE_RECORD_FACTOR * sizeBytes;
    if (pieceBytes >= sizeBytes || (isLargeRecord && pieceBytes > 0)) {
      piece = { offset, start: piece.end, end: recordEnd };
      pieces.push(piece);
    } else piece.end = recordEnd;
  }
  if (cursor.isCorrupt) return undefined;
  const timestampMs = logAppendTimestamp ?? baseTimestamp;
  const isLogAppendTime = logAppendTimestamp !== undefined;
  return { base: { baseOffset, timestampMs, isLogAppendTime }, pieces };
}

/** Like `pickRecords`, for the bytes of a piece. */
export function pickFromPiece(
  bytes: Uint8Array,
  { baseOffset, timestampMs, isLogAppendTime }: PieceBase,
  offsets: readonly number[],
  copy: (bytes: Uint8Array) => Uint8Array,
): PickedRecord[] {
  const cursor = new RecordCursor({
    bytes,
    start: 0,
    end: bytes.length,
    baseOffset,
    baseTimestamp: timestampMs,
    logAppendTimestamp: isLogAppendTime ? timestampMs : undefined,
    // An upper limit: the end of the bytes ends the piece.
    recordCount: bytes.length,
  });
  const picked: PickedRecord[] = [];
  for (const offset of offsets) {
    while (cursor.offset < offset) {
      if (cursor.recordEnd === bytes.length || !cursor.next()) return picked;
    }
    if (cursor.offset === offset) picked.push(pickedAt(cursor, copy));
  }
  return picked;
}
