import {
  ATTRIBUTES_POSITION,
  BATCH_HEADER_BYTES,
  BATCH_LENGTH_POSITION,
  BATCH_MAGIC,
  BATCH_PREFIX_BYTES,
  CRC_POSITION,
  crc32c,
  int64At,
  LAST_OFFSET_DELTA_POSITION,
  LEADER_EPOCH_POSITION,
  MAGIC_POSITION,
  RECORD_COUNT_POSITION,
  shortCrc32c,
  TRANSACTIONAL_BIT,
} from "@stratalog/record-batch";
import { FRAME_HEADER_BYTES } from "./frame.ts";
import {
  DATA_FRAME_START,
  HEADER_CRC_AT,
  INDEX_AT,
  LENGTH_AT,
  OFFSET_AT,
  PAYLOAD_CRC_AT,
  SPAN_AT,
  TERM_AT,
} from "./frame-codec.ts";
import type { FrameCursor } from "./frame-cursor.ts";

/** Moving a smaller batch next to its predecessor costs less than sending it as a part of its own. */
export const MOVED_BYTES_MAX: number = 16 * 1024;

/**
 * Moves the batches after the cursor's data frame to `target` in their block, for as long as they
 * are small, have records and continue the log. Returns their size and the offset after them.
 *
 * A replay of single events spends its time here, so this loop repeats the checks of `verifyFrame`
 * without a call for each field. It reports nothing: the scan goes on at the first frame it leaves.
 */
export function joinFollowing(
  cursor: FrameCursor,
  target: number,
  limit: { readonly index: number; readonly offset: number; readonly sizeBytes: number },
): { readonly sizeBytes: number; readonly offset: number } {
  const { group, block, view, readerChecks } = cursor;
  const { length } = block;
  let { nextPosition: at, nextIndex: index } = cursor;
  let offset = cursor.baseOffset + cursor.span;
  let sizeBytes = 0;
  for (; at + FRAME_HEADER_BYTES <= length && index <= limit.index; index++) {
    const batch = at + FRAME_HEADER_BYTES;
    const batchBytes = view.getInt32(at + LENGTH_AT);
    const payloadCrc = view.getInt32(at + PAYLOAD_CRC_AT);
    const span = view.getInt32(at + SPAN_AT);
    const end = batch + batchBytes;
    if (view.getInt32(at) !== DATA_FRAME_START || span <= 0) break;
    if (batchBytes < BATCH_HEADER_BYTES || batchBytes >= MOVED_BYTES_MAX || end > length) break;
    if (offset + span > limit.offset || sizeBytes + batchBytes > limit.sizeBytes) break;
    const seed = shortCrc32c(view, at, at + HEADER_CRC_AT, group);
    const isNext =
      shortCrc32c(view, at + PAYLOAD_CRC_AT, batch, seed) === view.getInt32(at + HEADER_CRC_AT) &&
      int64At(view, at + INDEX_AT) === index &&
      int64At(view, at + OFFSET_AT) === offset &&
      int64At(view, batch) === offset &&
      view.getInt32(batch + BATCH_LENGTH_POSITION) === batchBytes - BATCH_PREFIX_BYTES &&
      view.getInt32(batch + LEADER_EPOCH_POSITION) === view.getUint32(at + TERM_AT) &&
      view.getUint8(batch + MAGIC_POSITION) === BATCH_MAGIC &&
      view.getInt32(batch + CRC_POSITION) === payloadCrc &&
      view.getInt32(batch + LAST_OFFSET_DELTA_POSITION) === span - 1 &&
      view.getInt32(batch + RECORD_COUNT_POSITION) > 0;
    if (!isNext) break;
    const attributesAt = batch + ATTRIBUTES_POSITION;
    const isLeftToReader = readerChecks && (view.getInt16(attributesAt) & TRANSACTIONAL_BIT) === 0;
    if (!isLeftToReader && crc32c(block, attributesAt, end) !== payloadCrc >>> 0) break;
    block.copyWithin(target + sizeBytes, batch, end);
    at = end;
    sizeBytes += batchBytes;
    offset += span;
  }
  cursor.nextPosition = at;
  cursor.nextIndex = index;
  return { sizeBytes, offset };
}
