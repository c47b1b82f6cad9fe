import { CodedError } from "@stratalog/base";
import type { SegmentInfo } from "../../core/checkpoint-format.ts";
import { FRAME_HEADER_BYTES } from "../../core/frame.ts";
import { byIndex, isWithin, rangesBetween } from "../../core/range-repair/entry-range.ts";
import type { Patch } from "../../core/range-repair/patch.ts";
import { isHole, type SegmentPart } from "../../core/range-repair/run-finder.ts";
import { encodeFrames, encodeSegmentHeader, frameMemoryBytes } from "../../core/segment-format.ts";
import { compressedPieces } from "../compression/compressed-pieces.ts";
import { writeSegmentFile } from "../segments/new-files.ts";
import { Segment } from "../segments/segment.ts";
import type { SegmentContext } from "../segments/segment-context.ts";
import { type Admit, SalvageReader } from "./salvage-reader.ts";
import { SalvageIndex } from "./salvage-index.ts";

const READ_BYTES = 2 * 1024 * 1024;

export interface SegmentRepair {
  readonly salvageIndex: SalvageIndex;
  /** Ascending, and each within a hole. */
  readonly patches: readonly Patch[];
  readonly generation: number;
  readonly termAt: (index: number) => unknown;
  readonly admit: Admit;
}

/** Whether the new file will be compressed. A block cannot hold the damaged bytes of a hole. */
export function staysCompressed(old: SalvageIndex, patches: readonly Patch[]): boolean {
  return old.compressed !== undefined && holesLeft(old, patches).length === 0;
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
  const { storedBytes: _, ...plain } = old.info;
  const begun = { ...plain, identity: context.nextIdentity(), isSealed: true, generation };
  let segment = new Segment(context, begun);
  try {
    const write = staysCompressed(old, patches) ? writeCompressed : writePlain;
    segment = new Segment(context, { ...begun, ...(await write(context, segment, repair)) });
    const salvageIndex = await SalvageIndex.take(context, segment, repair);
    const left = holesLeft(old, patches);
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
    // Compression verifies the frames, and has found that more of the old file is damaged by now.
    if (staysCompressed(old, patches) && isDamage(error)) return undefined;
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

function holesLeft({ holes }: SalvageIndex, patches: readonly Patch[]) {
  return holes.flatMap((hole) => rangesBetween(hole, patchesOf(hole, patches)));
}

function isDamage(error: unknown): boolean {
  return CodedError.is(error) && error.code === "STORAGE_DAMAGED";
}

async function writePlain(context: SegmentContext, { path, info }: Segment, repair: SegmentRepair) {
  async function* pieces(): AsyncGenerator<readonly Uint8Array[], void, void> {
    yield [encodeSegmentHeader({ ...context, ...info })];
    yield* contentOf(context, repair);
  }
  return { sizeBytes: await writeSegmentFile(context, path, pieces()) };
}

async function writeCompressed(context: SegmentContext, segment: Segment, repair: SegmentRepair) {
  let sizeBytes = 0;
  async function* frames(): AsyncGenerator<Uint8Array, void, void> {
    for await (const parts of contentOf(context, repair)) yield Buffer.concat(parts);
  }
  async function* pieces(): AsyncGenerator<readonly Uint8Array[], void, void> {
    for await (const piece of compressedPieces(context, segment.info, frames())) {
      ({ sizeBytes } = piece);
      yield [piece.bytes];
    }
  }
  const storedBytes = await writeSegmentFile(context, segment.path, pieces());
  return { sizeBytes, storedBytes };
}

/** The plain bytes after the header. Outside of holes, each element has whole frames. */
async function* contentOf(
  context: SegmentContext,
  { salvageIndex, patches, admit }: SegmentRepair,
): AsyncGenerator<readonly Uint8Array[], void, void> {
  const reader = new SalvageReader(context, salvageIndex, admit);
  let memory = new Uint8Array(0);
  // Zeros are no frame, so a scan that knows nothing of a hole cannot pass it unnoticed.
  const marker = new Uint8Array(FRAME_HEADER_BYTES);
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
    for (let at = part.position; at < part.endPosition;) {
      const end = endOfRead(part, at);
      if (memory.length < end - at) memory = new Uint8Array(2 * (end - at));
      yield [await reader.read(memory.subarray(0, end - at), at)];
      at = end;
    }
  }
}

function endOfRead(part: SegmentPart, start: number): number {
  if (isHole(part)) return Math.min(part.endPosition, start + READ_BYTES);
  const row = part.rows.find(({ position }) => position >= start + READ_BYTES);
  return row?.position ?? part.endPosition;
}
