import { assert, CodedError, laterRelease } from "@stratalog/base";
import { blockCodec } from "@stratalog/record-batch";
import {
  BLOCK_PLAIN_BYTES_MAX,
  decodeBlock,
  encodeBlock,
  openBlock,
} from "../../core/compression/block-format.ts";
import { BlockBuilder } from "../../core/compression/split-frames.ts";
import { FrameCursor, hasRecords } from "../../core/frame-cursor.ts";
import type { CompressedFrames, CompressionTask } from "../../ports/frame-compressor.ts";

/** Does the work of a `FrameCompressor`. It opens each block again, and compares. */
export function compressFrames(task: CompressionTask): CompressedFrames {
  const { owner, frames } = task;
  const builder = new BlockBuilder(BLOCK_PLAIN_BYTES_MAX);
  const opened = new Uint8Array(BLOCK_PLAIN_BYTES_MAX);
  const opening = { group: owner.group, codec: blockCodec };
  const blocks: Uint8Array[] = [];
  let doneBytes = 0;
  const endBlock = (): void => {
    if (builder.plainBytes === 0) return;
    const position = task.position + doneBytes;
    const plain = frames.subarray(doneBytes, (doneBytes += builder.plainBytes));
    const block = encodeBlock(builder.take(), { owner, position }, blockCodec);
    const stored = decodeBlock(block, owner, position);
    const isOpened = stored !== undefined && openBlock(stored, opening, opened, 0);
    assert(
      isOpened && Buffer.compare(opened.subarray(0, plain.length), plain) === 0,
      () => `the block for byte ${position} does not give its frames back`,
    );
    blocks.push(block);
  };
  const cursor = new FrameCursor(owner.group, frames);
  cursor.nextIndex = task.firstIndex;
  while (cursor.nextPosition < frames.length) {
    moveToNext(cursor, task.position);
    const { position, nextPosition, byteLength, baseOffset, span } = cursor;
    if (builder.plainBytes + byteLength > BLOCK_PLAIN_BYTES_MAX) endBlock();
    if (byteLength > BLOCK_PLAIN_BYTES_MAX) {
      // A large frame is cut into slices, so that a read of one record need not open all of it.
      for (let at = position; at < nextPosition; at += BLOCK_PLAIN_BYTES_MAX) {
        const slice = frames.subarray(at, Math.min(at + BLOCK_PLAIN_BYTES_MAX, nextPosition));
        builder.addOther(slice, baseOffset + span);
        endBlock();
      }
    } else if (hasRecords(cursor)) builder.addBatch(cursor);
    else builder.addOther(frames.subarray(position, nextPosition), baseOffset + span);
  }
  endBlock();
  return { blocks: Buffer.concat(blocks), nextIndex: cursor.nextIndex };
}

/** Verifies every frame: its block gets a new checksum, which would hide old damage. */
function moveToNext(cursor: FrameCursor, start: number): void {
  const { nextIndex, nextPosition } = cursor;
  const refusal = cursor.moveTo(nextPosition);
  if (refusal === undefined && cursor.index === nextIndex) return;
  const frame = `the frame at byte ${start + nextPosition}`;
  if (refusal?.reason === "later-release") throw laterRelease(frame);
  throw new CodedError("STORAGE_DAMAGED", `${frame} is invalid: ${refusal?.reason ?? "misplaced"}`);
}
