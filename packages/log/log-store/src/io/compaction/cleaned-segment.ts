import { present } from "@stratalog/base";
import type { SegmentInfo } from "../../core/checkpoint-format.ts";
import { encodeSegmentHeader, SEGMENT_HEADER_BYTES } from "../../core/segment-format.ts";
import { SparseIndex } from "../../core/sparse-index.ts";
import type { CleaningPace } from "../../ports/cleaning-pace.ts";
import { compressedPieces } from "../compression/compressed-pieces.ts";
import { writeIndexFile, writeSegmentFile } from "../segments/new-files.ts";
import { Segment } from "../segments/segment.ts";
import type { SegmentContext } from "../segments/segment-context.ts";
import type { EncodedBlock } from "./block-codec.ts";

/**
 * Writes consecutive blocks as a sealed segment with its index, and syncs it. The segment is not
 * part of the log yet, and its name is not durable. A failure leaves no file.
 */
export async function writeCleanedSegment(
  context: SegmentContext,
  blocks: readonly EncodedBlock[],
  options: {
    readonly generation: number;
    readonly createdMs: number;
    readonly isCompressed: boolean;
    readonly pace: CleaningPace;
  },
): Promise<Segment> {
  const { generation, createdMs, isCompressed, pace } = options;
  const { index, ...bounds } = layOut(blocks);
  const identity = context.nextIdentity();
  const hasAllTimes = blocks.every(({ intervals }) => intervals.every((one) => one.hasAllTimes));
  const info: SegmentInfo = {
    ...bounds,
    createdMs,
    identity,
    isSealed: true,
    generation,
    ...(hasAllTimes && { hasAllTimes }),
  };
  const frames = blocks.map(({ bytes }) => bytes);
  const parts = isCompressed
    ? await compressed(context, info, frames, pace)
    : [encodeSegmentHeader({ ...context, ...info }), ...frames];
  const storedBytes = parts.reduce((sum, { length }) => sum + length, 0);
  const segment = new Segment(context, isCompressed ? { ...info, storedBytes } : info);
  try {
    await writeSegmentFile(context, segment.path, paced(parts, pace), pace);
    await writeIndexFile(context, segment, index);
  } catch (error) {
    await segment.remove();
    throw error;
  }
  return segment;
}

async function compressed(
  context: SegmentContext,
  info: SegmentInfo,
  frames: readonly Uint8Array[],
  pace: CleaningPace,
): Promise<readonly Uint8Array[]> {
  const parts: Uint8Array[] = [];
  for await (const { bytes } of compressedPieces(context, info, frames)) {
    parts.push(bytes);
    // The pace is a share of the time, and counts the bytes when they are written.
    await pace.admit(0);
  }
  return parts;
}

function layOut(blocks: readonly EncodedBlock[]) {
  const { index: baseIndex, baseOffset } = present(blocks[0]?.intervals[0], "first frame");
  const { lastIndex, nextOffset } = present(blocks.at(-1), "last block");
  const index = new SparseIndex(baseIndex, baseOffset);
  let sizeBytes = SEGMENT_HEADER_BYTES;
  let maxTimestampMs = -1;
  for (const interval of blocks.flatMap((block) => block.intervals)) {
    index.addFrame(interval, sizeBytes, maxTimestampMs);
    sizeBytes += interval.sizeBytes;
    maxTimestampMs = Math.max(maxTimestampMs, interval.maxTimestampMs);
  }
  return { index, baseIndex, baseOffset, lastIndex, nextOffset, sizeBytes, maxTimestampMs };
}

/** Groups the parts into one write for each sync, and waits until the pace admits it. */
async function* paced(
  parts: readonly Uint8Array[],
  pace: CleaningPace,
): AsyncGenerator<readonly Uint8Array[]> {
  let [from, sizeBytes] = [0, 0];
  for (const [at, part] of parts.entries()) {
    sizeBytes += part.length;
    if (sizeBytes < pace.sizes().syncBytes && at + 1 < parts.length) continue;
    await pace.admit(sizeBytes);
    yield parts.slice(from, at + 1);
    [from, sizeBytes] = [at + 1, 0];
  }
}
