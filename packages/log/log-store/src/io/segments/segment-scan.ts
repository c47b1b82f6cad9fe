import { CodedError, laterRelease, type Semaphore } from "@stratalog/base";
import { lacksMaxTimestamp, maxTimestampOf } from "@stratalog/record-batch";
import type { SegmentInfo } from "../../core/checkpoint-format.ts";
import type { Frame } from "../../core/frame.ts";
import { FRAME_HEADER_BYTES } from "../../core/frame.ts";
import { decodeFrameHeader } from "../../core/frame-codec.ts";
import { FrameCursor } from "../../core/frame-cursor.ts";
import { lastIndexOf } from "../../core/gap-frame.ts";
import { isUnreadable } from "../../ports/file-system.ts";
import type { HandleCache } from "../files/handle-cache.ts";
import type { BufferPool } from "../files/buffer-pool.ts";
import type { SegmentFile } from "./segment-file.ts";

/** A part of a segment file that contains whole frames. */
export interface ScanRange {
  readonly file: ScannedFile;
  readonly group: number;
  /** A frame begins here. */
  readonly position: number;
  /** The index of that frame, if it is known. */
  readonly firstIndex?: number | undefined;
  /** A frame ends here; nothing beyond it is read. */
  readonly endPosition: number;
  /** Bytes to read at once. */
  readonly blockBytes: number;
  /**
   * Memory for frames that are used after their visit. When absent, the scan reuses its memory, so
   * a payload is valid only during its visit.
   */
  readonly kept?: KeptBlocks | undefined;
  /** As in `decodeFrame`. */
  readonly readerChecks?: boolean | undefined;
  /** Whether the scan looks for a single frame. */
  readonly isLookup?: boolean | undefined;
  /** Whether the scan reads past the page cache. */
  readonly isUncached?: boolean;
}

type ScannedFile = Pick<SegmentFile, "path" | "compressed">;

/** Provides the memory for frames that are used after the scan, and can end the scan early. */
export interface KeptBlocks {
  /** The memory need not be zeroed. */
  allocate(sizeBytes: number): Uint8Array;
  /**
   * A getter that turns true once the visitor has collected a frame to return. The scan checks it
   * after each block, and then ends instead of allocating another block.
   */
  readonly isAnswer: boolean;
}

/**
 * Called for each frame in order, with its byte position; false ends the scan. The cursor moves on
 * after the call, so a visitor that keeps a frame calls `toFrame`.
 */
export type FrameVisitor = (frame: FrameCursor, position: number) => boolean;

/** Largest timestamp by the header of a frame's batch; −1 without records or a valid one. */
export function frameTimestamp(frame: Frame): number {
  if (frame.kind !== "data") return -1;
  const timestamp = maxTimestampOf(frame.payload, 0);
  return Number.isSafeInteger(timestamp) ? Math.max(-1, timestamp) : -1;
}

/** Whether only the records of a frame tell their newest time. */
export function lacksTime(frame: Frame): boolean {
  return frame.kind === "data" && lacksMaxTimestamp(frame.payload);
}

/** A segment's `info` after an append. `visit` gets each frame with its byte position. */
export function infoWith(
  info: SegmentInfo,
  frames: readonly Frame[],
  visit?: (frame: Frame, position: number, maxTimestampBefore: number) => void,
): SegmentInfo {
  let { lastIndex, nextOffset, sizeBytes, maxTimestampMs, hasAllTimes } = info;
  for (const frame of frames) {
    visit?.(frame, sizeBytes, maxTimestampMs);
    lastIndex = lastIndexOf(frame);
    nextOffset = frame.baseOffset + frame.span;
    sizeBytes += frame.byteLength;
    maxTimestampMs = Math.max(maxTimestampMs, frameTimestamp(frame));
    if (lacksTime(frame)) hasAllTimes = undefined;
  }
  return { ...info, lastIndex, nextOffset, sizeBytes, maxTimestampMs, hasAllTimes };
}

/** Reads the frames of a segment file in blocks. */
export class SegmentScanner {
  readonly #handles: HandleCache;
  readonly #readSemaphore: Semaphore;
  readonly #lookupSemaphore: Semaphore;
  readonly #buffers: BufferPool;

  constructor(deps: {
    readonly handles: HandleCache;
    readonly readSemaphore: Semaphore;
    readonly lookupSemaphore: Semaphore;
    readonly buffers: BufferPool;
  }) {
    this.#handles = deps.handles;
    this.#readSemaphore = deps.readSemaphore;
    this.#lookupSemaphore = deps.lookupSemaphore;
    this.#buffers = deps.buffers;
  }

  /**
   * Visits frames until the visitor returns false, the range ends, or `kept.isAnswer` is true after
   * a block. Rejects with STORAGE_DAMAGED, with file and position, when a checksum is wrong or the
   * file is shorter than the range.
   */
  async scan(range: ScanRange, visit: FrameVisitor): Promise<void> {
    const visitInOrder = inOrder(range, visit);
    let position = range.position;
    let wantedBytes = range.blockBytes;
    while (position < range.endPosition) {
      const atLeastHeaderBytes = Math.max(wantedBytes, FRAME_HEADER_BYTES);
      const sizeBytes = Math.min(atLeastHeaderBytes, range.endPosition - position);
      const { kept } = range;
      let borrowed: Uint8Array | undefined;
      let end: BlockEnd;
      try {
        const block = await this.#read(range, position, () => {
          if (kept !== undefined) return kept.allocate(sizeBytes);
          borrowed = this.#buffers.take(sizeBytes);
          return borrowed.subarray(0, sizeBytes);
        });
        end = visitBlock(range, { start: position, block }, visitInOrder);
      } finally {
        if (borrowed !== undefined) this.#buffers.giveBack(borrowed);
      }
      if (end.isDone || kept?.isAnswer === true) return;
      position = end.position;
      wantedBytes = Math.max(end.frameBytes, range.blockBytes);
    }
  }

  /** Calls `allocate` only once the semaphore admits the read: a waiting scan holds no memory. */
  #read(range: ScanRange, position: number, allocate: () => Uint8Array): Promise<Uint8Array> {
    const { file, isLookup, isUncached } = range;
    const method = isUncached === true ? "readUncached" : "read";
    const semaphore = isLookup === true ? this.#lookupSemaphore : this.#readSemaphore;
    return semaphore.run(() => readBytes(this.#handles, { file, position }, allocate(), method));
  }
}

/** Fills `block` with plain bytes, and does not verify their frames. Rejects with STORAGE_DAMAGED. */
export async function readBytes(
  handles: HandleCache,
  from: Pick<ScanRange, "file" | "position">,
  block: Uint8Array,
  method: "read" | "readUncached" = "read",
): Promise<Uint8Array> {
  const { file, position } = from;
  const { path, compressed } = file;
  if (compressed !== undefined) {
    const lostPosition = await compressed.read(block, position, method);
    if (lostPosition === undefined) return block;
    throw damaged(from, lostPosition, "its compressed block is invalid or unreadable");
  }
  try {
    const count = await handles.read(path, (handle) => handle[method](block, position));
    if (count < block.length) throw damaged(from, position + count, "the file ends too early");
    return block;
  } catch (error) {
    throw isUnreadable(error) ? damaged(from, position, "the disk cannot read it") : error;
  }
}

/** A block that the disk wrote to the wrong address can hold frames whose checksums are right. */
function inOrder(range: ScanRange, visit: FrameVisitor): FrameVisitor {
  let nextIndex = range.firstIndex;
  return (frame, position) => {
    const { index } = frame;
    if (index !== (nextIndex ?? index)) {
      throw damaged(range, position, `frame ${index} is in the place of frame ${nextIndex}`);
    }
    const wantsMore = visit(frame, position);
    nextIndex = frame.nextIndex;
    return wantsMore;
  };
}

/** Where a scan continues, and the size of the frame there, or 0 if that is not known. */
type BlockEnd =
  | { readonly isDone: true }
  | { readonly isDone: false; readonly position: number; readonly frameBytes: number };

function visitBlock(
  range: ScanRange,
  { start, block }: { readonly start: number; readonly block: Uint8Array },
  visit: FrameVisitor,
): BlockEnd {
  const cursor = new FrameCursor(range.group, block, range.readerChecks);
  let at = 0;
  let refusal = cursor.moveTo(at);
  while (refusal === undefined) {
    if (!visit(cursor, start + at)) return { isDone: true };
    at = cursor.nextPosition;
    refusal = cursor.moveTo(at);
  }
  if (refusal.reason === "later-release") {
    throw laterRelease(`the frame at byte ${start + at} of ${range.file.path}`);
  }
  if (refusal.reason !== "truncated") throw damaged(range, start + at, refusal.reason);
  const isLastBlock = start + block.length >= range.endPosition;
  if (at === block.length && isLastBlock) return { isDone: true };
  // The next frame may be larger than a block; its header contains the size to read.
  const header = decodeFrameHeader(range.group, block, at);
  if (at === 0 && (isLastBlock || !header.ok)) throw damaged(range, start, "truncated");
  const frameBytes = header.ok ? FRAME_HEADER_BYTES + header.header.payloadBytes : 0;
  return { isDone: false, position: start + at, frameBytes };
}

function damaged({ file }: Pick<ScanRange, "file">, position: number, reason: string): CodedError {
  return new CodedError(
    "STORAGE_DAMAGED",
    `${file.path} at byte ${position}: ${reason}; the replica has to be replaced`,
    { details: { file: file.path, position, reason } },
  );
}

/** Adds the file to an error about damage. One from another thread arrives without its details. */
export function withFile(error: unknown, { path }: ScannedFile): unknown {
  if (!CodedError.is(error) || error.code !== "STORAGE_DAMAGED") return error;
  return new CodedError(error.code, error.message, { details: { file: path } });
}
