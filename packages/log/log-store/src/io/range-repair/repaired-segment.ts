import { CodedError } from "@stratalog/base";
import type { SegmentInfo } from "../../core/checkpoint-format.ts";
import { FRAME_HEADER_BYTES } from "../../core/frame.ts";
import { byIndex, isWithin, rangesBetween } from "../../core/range-repair/entry-range.ts";
import type { Patch } from "../../core/range-repair/patch.ts";
import { isHole, type SegmentPart } from "../../core/range-repair/run-finder.ts";
import {
  encodeFrames,
  encodeSegmentHeader,
  frameMemoryBytes,
  SEGMENT_BYTES_MAX,
} from "../../core/segment-format.ts";
import { Segment } from "../segments/segment.ts";
import type { SegmentContext } from "../segments/segment-context.ts";
import { type Admit, SalvageReader } from "./salvage-reader.ts";
import { SalvageIndex } from "./salvage-index.ts";

/** Syncs as it goes, so that a sync of the write-ahead log never waits for many bytes. */
const SYNC_BYTES = 2 * 1024 * 1024;

export interface SegmentRepair {
  readonly salvageIndex: SalvageIndex;
  /** Ascending, and each within a hole. */
  readonly patches: readonly Patch[];
  readonly generation: number;
  readonly termAt: (index: number) => unknown;
  readonly admit: Admit;
}

/**
 * Rewrites a segment with patches in its holes, syncs it and reads it back. The result is not
 * part of the log yet, and has its `salvageIndex` if holes are left. Resolves with undefined when
 * the new file lacks entries that it should have. A failure leaves no file.
 */
export async function writeRepairedSegment(
  context: SegmentContext,
  repair: SegmentRepair,
): Promise<Segment | undefined> {
  const { salvageIndex: old, patches, generation } = repair;
  const begun = { ...old.info, identity: context.nextIdentity(), isSealed: true, generation };
  let segment = new Segment(context, begun);
  try {
    const sizeBytes = await writeFile(context, segment.path, piecesOf(context, begun, repair));
    const file = { path: segment.path, info: { ...begun, sizeBytes } };
    const salvageIndex = await SalvageIndex.take(context, file, repair);
    const left = old.holes.flatMap((hole) => rangesBetween(hole, patchesOf(hole, patches)));
    const isRight =
      left.length === 0
        ? salvageIndex.isIntact
        : salvageIndex.holes.every((hole) => left.some((each) => isWithin(hole, each)));
    if (isRight) {
      segment = new Segment(context, infoOf(salvageIndex));
      if (salvageIndex.isIntact) await segment.checkIndexFile();
      else segment.salvageIndex = salvageIndex;
      return segment;
    }
  } catch (error) {
    await segment.remove();
    throw error;
  }
  await segment.remove();
  return undefined;
}

function infoOf({ info, isIntact, maxTimestampMs, lacksTimes }: SalvageIndex): SegmentInfo {
  return {
    ...info,
    // The newest record may be in a hole.
    maxTimestampMs: isIntact ? maxTimestampMs : Math.max(maxTimestampMs, info.maxTimestampMs),
    hasAllTimes: lacksTimes ? undefined : info.hasAllTimes,
  };
}

function patchesOf(hole: SegmentPart, patches: readonly Patch[]): readonly Patch[] {
  return patches.filter((patch) => isWithin(patch, hole));
}

async function* piecesOf(
  context: SegmentContext,
  info: SegmentInfo,
  { salvageIndex, patches, admit }: SegmentRepair,
): AsyncGenerator<readonly Uint8Array[], void, void> {
  const reader = new SalvageReader(context, salvageIndex.path, admit);
  const block = new Uint8Array(Math.min(SYNC_BYTES, salvageIndex.info.sizeBytes));
  // Zeros are no frame, so a scan that knows nothing of a hole cannot pass it unnoticed.
  const marker = new Uint8Array(FRAME_HEADER_BYTES);
  yield [encodeSegmentHeader({ ...context, ...info })];
  for (const part of salvageIndex.parts) {
    const own = patchesOf(part, patches);
    if (own.length > 0) {
      for (const range of [...own, ...rangesBetween(part, own)].sort(byIndex)) {
        const frames = own.find((patch) => patch === range)?.frames;
        if (frames === undefined) yield [marker];
        else yield encodeFrames(context.group, frames, new Uint8Array(frameMemoryBytes(frames)));
      }
      continue;
    }
    // The bytes of a hole without a patch stay too: they may be all that is left of its records.
    if (isHole(part)) yield [marker];
    for (let at = part.position; at < part.endPosition; at += block.length) {
      yield [await reader.read(block.subarray(0, part.endPosition - at), at)];
    }
  }
}

/** Resolves with the size of the file. */
async function writeFile(
  { fileSystem }: SegmentContext,
  path: string,
  pieces: AsyncIterable<readonly Uint8Array[]>,
): Promise<number> {
  const file = await fileSystem.open(path, "exclusive");
  try {
    let position = 0;
    let syncedPosition = 0;
    for await (const parts of pieces) {
      await file.appendUncached(parts, position);
      for (const { length } of parts) position += length;
      if (position > SEGMENT_BYTES_MAX) {
        throw new CodedError("STORAGE_FULL", "the repaired segment would be larger than 4 GiB");
      }
      if (position - syncedPosition < SYNC_BYTES) continue;
      await file.dataSync();
      syncedPosition = position;
    }
    await file.truncate(position);
    await file.dataSync();
    return position;
  } finally {
    await file.close();
  }
}
