import { type CleaningState, NEVER_CLEANED } from "../compaction/cleaning-state.ts";
import type { Frame } from "../frame.ts";
import { gapsFor } from "../gap-frame.ts";
import { type EntryRange, isWithin, rangeOfFrames } from "./entry-range.ts";

/** What a replica asks another one for. */
export interface RangeRequest extends EntryRange {
  /** How far the source must be compacted for its frames to be of use. */
  readonly cleanOffset: number;
}

/** Consecutive committed entries, and how far the log that they come from is compacted. */
export interface LentFrames {
  /** The first intact entries of the requested range, which need not be at its beginning. */
  readonly frames: readonly Frame[];
  /** Read before the frames. */
  readonly cleanOffset: number;
  /** The frames have no record that an erasure mark below this offset removes. */
  readonly erasedOffset: number;
  /** Read after the frames. */
  readonly tombstonesRemovedBelow: number;
  readonly endsRemovedBelow: number;
}

/** Frames that may take the place of damaged ones. */
export interface Patch extends EntryRange, LentFrames {
  readonly sizeBytes: number;
  /** The name of the source. */
  readonly source: string;
}

/**
 * How far a source of a range must be compacted. Other replicas remove tombstones because this one
 * has reported its clean offset, so it must not get superseded records back below that.
 */
export function neededCleanOffset(range: EntryRange, { cleanOffset }: CleaningState): number {
  return range.fromOffset < cleanOffset ? cleanOffset : 0;
}

/** Checks what a source has sent. A string says why it is of no use. */
export function patchFrom(
  source: string,
  lent: LentFrames | string,
  request: RangeRequest,
  termAt: (index: number) => unknown,
): Patch | string {
  if (typeof lent === "string") return lent;
  if (lent.frames.length === 0) return `${source} has no intact copy`;
  if (lent.cleanOffset < request.cleanOffset) return `${source} has to compact its log first`;
  const range = rangeOfFrames(lent.frames);
  // By Raft's log matching property, an entry with the same index and term is the same entry.
  const isSameHistory = lent.frames.every(({ index, term }) => termAt(index) === term);
  if (range === undefined || !isWithin(range, request) || !isSameHistory) {
    return `${source} has other entries there`;
  }
  const frames = withGapsJoined(lent.frames);
  const sizeBytes = frames.reduce((sum, { byteLength }) => sum + byteLength, 0);
  return { ...lent, ...range, frames, sizeBytes, source };
}

/** A source sends one frame for each entry, though one gap can stand for millions. */
function withGapsJoined(entries: readonly Frame[]): readonly Frame[] {
  const frames: Frame[] = [];
  let gaps: Frame[] = [];
  for (const entry of entries) {
    if (entry.kind === "gap") {
      gaps.push(entry);
      continue;
    }
    frames.push(...gapsFor(gaps), entry);
    gaps = [];
  }
  return [...frames, ...gapsFor(gaps)];
}

/** The erasure marks from this offset on have to be carried out again once a log has the patches. */
export function erasedOffsetOf(patches: readonly Patch[]): number {
  // A mark removes only earlier records.
  return Math.min(...patches.map((patch) => Math.max(patch.erasedOffset, patch.fromOffset)));
}

/** What is still true of a log's compaction once a patch is part of it. */
export function cleaningAfter(state: CleaningState, patch: Patch): CleaningState {
  const { fromOffset, toOffset, tombstonesRemovedBelow, endsRemovedBelow } = patch;
  if (state === NEVER_CLEANED && tombstonesRemovedBelow + endsRemovedBelow === 0) return state;
  // Only a topic that is no longer compacted takes frames that are compacted less far.
  const cleanOffset = Math.min(state.cleanOffset, Math.max(patch.cleanOffset, fromOffset));
  const endsBelow = Math.max(state.endsRemovedBelow ?? 0, Math.min(endsRemovedBelow, toOffset + 1));
  return {
    ...state,
    cleanOffset,
    // A pass begins again, because the patch may have records that it has already removed.
    resumeOffset: cleanOffset,
    passEndOffset: cleanOffset,
    // The source may still have tombstones and ends that had expired here, or the reverse.
    tombstoneOffset: Math.min(state.tombstoneOffset, fromOffset),
    ...(state.endCommandOffset !== undefined && {
      endCommandOffset: Math.min(state.endCommandOffset, fromOffset),
    }),
    tombstonesRemovedBelow: Math.max(
      state.tombstonesRemovedBelow,
      Math.min(tombstonesRemovedBelow, toOffset),
    ),
    ...(endsBelow > 0 && { endsRemovedBelow: endsBelow }),
  };
}
