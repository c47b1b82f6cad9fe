import {
  BATCH_HEADER_BYTES,
  baseOffsetOf,
  endOffsetOf,
  leaderEpochOf,
  readUint32,
  totalBytesOf,
  writeInt32,
  writeInt64,
} from "@stratalog/record-batch";
import { readUint64 } from "../bytes.ts";
import { FRAME_HEADER_BYTES } from "../frame.ts";
import { writeFrameHeader } from "../frame-codec.ts";
import type { FrameCursor } from "../frame-cursor.ts";

// A range of a segment is split into the batches that readers get, and notes that hold the rest.
// The header of a data frame follows from its batch and its index, so a note is only this:
//
//   0  8  index of the first frame in a run of batches     12  4  size of the other bytes
//   8  4  size of that run's batches                       16     the other bytes, which follow the run
//
// Other bytes are frames that no reader gets, or a slice of a frame that is larger than a block.
const NOTE_BYTES = 16;

/** A range of a segment in two parts. */
export interface SplitFrames {
  /** Whole batches, one after the other. */
  readonly batches: Uint8Array;
  readonly notes: Uint8Array;
  readonly plainBytes: number;
  readonly batchCount: number;
  /** The offsets that the batches cover. Without a batch, both are the offset after the last frame. */
  readonly startOffset: number;
  readonly endOffset: number;
}

/** Collects consecutive frames of up to `maxBytes` together. */
export class BlockBuilder {
  plainBytes = 0;
  readonly #batches: Uint8Array;
  readonly #notes: Uint8Array;
  #batchBytes = 0;
  #noteBytes = 0;
  #batchCount = 0;
  #offsets = { startOffset: 0, endOffset: 0 };
  #note = { position: -1, runBytes: 0, otherBytes: 0 };

  constructor(maxBytes: number) {
    this.#batches = new Uint8Array(maxBytes);
    // Each note but the first follows a frame whose header is left out, and that is larger than it.
    this.#notes = new Uint8Array(maxBytes + NOTE_BYTES);
  }

  /** Takes the batch of a data frame that has records. */
  addBatch({ index, baseOffset, span, payload, byteLength }: FrameCursor): void {
    if (this.#note.position < 0 || this.#note.otherBytes > 0) this.#beginNote(index);
    this.#batches.set(payload, this.#batchBytes);
    this.#batchBytes += payload.length;
    this.#note.runBytes += payload.length;
    writeInt32(this.#notes, this.#note.position + 8, this.#note.runBytes);
    if (this.#batchCount++ === 0) this.#offsets.startOffset = baseOffset;
    this.#offsets.endOffset = baseOffset + span;
    this.plainBytes += byteLength;
  }

  /** Takes bytes of a frame that ends before `nextOffset`. */
  addOther(bytes: Uint8Array, nextOffset: number): void {
    if (this.#note.position < 0) this.#beginNote(0);
    this.#notes.set(bytes, this.#noteBytes);
    this.#noteBytes += bytes.length;
    this.#note.otherBytes += bytes.length;
    writeInt32(this.#notes, this.#note.position + 12, this.#note.otherBytes);
    if (this.#batchCount === 0) this.#offsets = { startOffset: nextOffset, endOffset: nextOffset };
    this.plainBytes += bytes.length;
  }

  /** Returns what was collected, and begins again. The result is valid until the next addition. */
  take(): SplitFrames {
    const split = {
      batches: this.#batches.subarray(0, this.#batchBytes),
      notes: this.#notes.subarray(0, this.#noteBytes),
      plainBytes: this.plainBytes,
      batchCount: this.#batchCount,
      ...this.#offsets,
    };
    this.plainBytes = this.#batchBytes = this.#noteBytes = this.#batchCount = 0;
    this.#note.position = -1;
    return split;
  }

  #beginNote(index: number): void {
    this.#note = { position: this.#noteBytes, runBytes: 0, otherBytes: 0 };
    this.#noteBytes += NOTE_BYTES;
    this.#notes.fill(0, this.#note.position, this.#noteBytes);
    writeInt64(this.#notes, this.#note.position, index);
  }
}

/**
 * Writes the plain bytes to `position` of `target`, as far as they lie inside it. The position may be
 * negative. Each batch keeps its own checksum, so this cannot make a damaged one look intact.
 */
export function joinSplitFrames(
  { batches, notes }: Pick<SplitFrames, "batches" | "notes">,
  group: number,
  target: Uint8Array,
  position: number,
): void {
  const header = new Uint8Array(FRAME_HEADER_BYTES);
  let to = position;
  const put = (bytes: Uint8Array): void => {
    if (to >= 0 && to + bytes.length <= target.length) target.set(bytes, to);
    else if (to < target.length) {
      target.set(bytes.subarray(Math.max(0, -to), target.length - to), Math.max(0, to));
    }
    to += bytes.length;
  };
  for (let note = 0, from = 0; note < notes.length && to < target.length;) {
    const runEnd = Math.min(batches.length, from + readUint32(notes, note + 8));
    for (let index = readUint64(notes, note); from < runEnd && to < target.length; index++) {
      const start = from;
      from += Math.max(BATCH_HEADER_BYTES, totalBytesOf(batches, start));
      const byteLength = FRAME_HEADER_BYTES + from - start;
      if (to + byteLength <= 0) {
        to += byteLength;
        continue;
      }
      const payload = batches.subarray(start, from);
      const baseOffset = baseOffsetOf(payload, 0);
      const [term, span] = [leaderEpochOf(payload, 0), endOffsetOf(payload, 0) - baseOffset];
      const frame = { kind: "data", term, index, baseOffset, span, payload, byteLength } as const;
      writeFrameHeader(group, frame, header, 0);
      put(header);
      put(payload);
    }
    const otherEnd = note + NOTE_BYTES + readUint32(notes, note + 12);
    put(notes.subarray(note + NOTE_BYTES, otherEnd));
    note = otherEnd;
  }
}
