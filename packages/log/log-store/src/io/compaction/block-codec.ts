import { CodedError, laterRelease, present } from "@stratalog/base";
import type { Arena } from "../../core/compaction/arena.ts";
import { FRAME_HEADER_BYTES, type Frame } from "../../core/frame.ts";
import { decodeFrame, writeFrameHeader } from "../../core/frame-codec.ts";
import { lastIndexOf } from "../../core/gap-frame.ts";
import type {
  CompactionFilterRules,
  FilteredBlock,
  FrameInterval,
} from "../../ports/compaction-filter.ts";
import { frameTimestamp, lacksTime } from "../segments/segment-scan.ts";

/** Frames as a segment stores them, with what its index needs. */
export type EncodedBlock = Pick<FilteredBlock, "bytes" | "intervals" | "lastIndex" | "nextOffset">;

/** Verifies every frame: a rewritten batch gets a new checksum, which would hide old damage. */
export function decodeBlock(group: number, block: Uint8Array): readonly Frame[] {
  const frames: Frame[] = [];
  for (let position = 0; position < block.length;) {
    const decoded = decodeFrame(group, block, position);
    if (!decoded.ok) {
      if (decoded.reason === "later-release") throw laterRelease(`a frame of group ${group}`);
      throw new CodedError("STORAGE_DAMAGED", decoded.reason);
    }
    const last = frames.at(-1);
    if (last !== undefined && decoded.frame.index !== lastIndexOf(last) + 1) {
      throw new CodedError("STORAGE_DAMAGED", `frame ${decoded.frame.index} is out of place`);
    }
    frames.push(decoded.frame);
    position = decoded.endPosition;
  }
  return frames;
}

/** Encodes consecutive frames, at least one. */
export function encodeBlock(
  frames: readonly Frame[],
  { group, indexIntervalBytes }: Pick<CompactionFilterRules, "group" | "indexIntervalBytes">,
  arena: Arena,
): EncodedBlock {
  const bytes = arena.take(frames.reduce((sum, frame) => sum + frame.byteLength, 0));
  const intervals: FrameInterval[] = [];
  let position = 0;
  for (const frame of frames) {
    const { index, baseOffset, payload, byteLength } = frame;
    writeFrameHeader(group, frame, bytes, position);
    bytes.set(payload, position + FRAME_HEADER_BYTES);
    position += byteLength;
    const maxTimestampMs = frameTimestamp(frame);
    const hasAllTimes = !lacksTime(frame);
    const last = intervals.at(-1);
    if (last === undefined || last.sizeBytes >= indexIntervalBytes) {
      intervals.push({ index, baseOffset, sizeBytes: byteLength, maxTimestampMs, hasAllTimes });
    } else {
      last.sizeBytes += byteLength;
      last.maxTimestampMs = Math.max(last.maxTimestampMs, maxTimestampMs);
      last.hasAllTimes &&= hasAllTimes;
    }
  }
  const end = present(frames.at(-1), "frame");
  return { bytes, intervals, lastIndex: lastIndexOf(end), nextOffset: end.baseOffset + end.span };
}
