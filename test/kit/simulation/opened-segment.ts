import type { SegmentInfo } from "@stratalog/log-store";
import { blockCodec } from "@stratalog/record-batch";
import { openBlock } from "../../../packages/log/log-store/src/core/compression/block-format.ts";
import {
  BlockTable,
  TABLE_TRAILER_BYTES,
  tableBytesOf,
} from "../../../packages/log/log-store/src/core/compression/block-table.ts";
import { SEGMENT_HEADER_BYTES } from "../../../packages/log/log-store/src/core/segment-format.ts";

/**
 * A segment's file with its frames at their plain positions. A damaged block becomes zeros, and all
 * do if the table is damaged. Rules are checked between two events, so this must not wait.
 */
export function openedSegment(group: number, segment: SegmentInfo, file: Uint8Array): Uint8Array {
  if (segment.storedBytes === undefined) return file.subarray(0, segment.sizeBytes);
  const [stored, plain] = [Buffer.from(file), new Uint8Array(segment.sizeBytes)];
  const blockCount = stored.readUInt32BE(stored.length - TABLE_TRAILER_BYTES);
  const table = BlockTable.decode(
    { ...segment, group },
    stored.subarray(-tableBytesOf(blockCount)),
  );
  if (table === undefined) return plain;
  const opening = { group, codec: blockCodec };
  const blocks = table.decodeBlocks(
    { from: 0, to: blockCount },
    stored.subarray(SEGMENT_HEADER_BYTES),
  );
  for (const [at, block] of blocks.entries()) {
    if (block !== undefined) openBlock(block, opening, plain, table.plainPosition(at));
  }
  return plain;
}
