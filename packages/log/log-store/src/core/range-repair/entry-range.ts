import type { SegmentInfo } from "../checkpoint-format.ts";
import type { Frame } from "../frame.ts";
import { lastIndexOf } from "../gap-frame.ts";

/** The consecutive entries [fromIndex, toIndex), which take the offsets [fromOffset, toOffset). */
export interface EntryRange {
  readonly fromIndex: number;
  readonly toIndex: number;
  readonly fromOffset: number;
  readonly toOffset: number;
}

/** Where a segment begins and ends. */
export type SegmentBounds = Pick<
  SegmentInfo,
  "baseIndex" | "baseOffset" | "lastIndex" | "nextOffset" | "sizeBytes"
>;

export function rangeOfSegment(info: SegmentBounds): EntryRange {
  const { baseIndex, lastIndex, baseOffset, nextOffset } = info;
  return {
    fromIndex: baseIndex,
    toIndex: lastIndex + 1,
    fromOffset: baseOffset,
    toOffset: nextOffset,
  };
}

export function rangeOfFrame(frame: Frame): EntryRange {
  const { index, baseOffset, span } = frame;
  return {
    fromIndex: index,
    toIndex: lastIndexOf(frame) + 1,
    fromOffset: baseOffset,
    toOffset: baseOffset + span,
  };
}

/** The range of frames; undefined unless there are some, and each begins where the last ends. */
export function rangeOfFrames(frames: readonly Frame[]): EntryRange | undefined {
  let range: EntryRange | undefined;
  for (const frame of frames) {
    const next = rangeOfFrame(frame);
    if (range !== undefined && (next.fromIndex !== range.toIndex || !precedes(range, next))) return;
    range = { ...(range ?? next), toIndex: next.toIndex, toOffset: next.toOffset };
  }
  return range;
}

/** Whether one log can have both ranges in this order, with or without entries between them. */
export function precedes(
  first: Pick<EntryRange, "toIndex" | "toOffset">,
  second: Pick<EntryRange, "fromIndex" | "fromOffset">,
): boolean {
  if (first.toIndex === second.fromIndex) return first.toOffset === second.fromOffset;
  return first.toIndex < second.fromIndex && first.toOffset <= second.fromOffset;
}

export function isWithin(inner: EntryRange, outer: EntryRange): boolean {
  return (
    precedes({ toIndex: outer.fromIndex, toOffset: outer.fromOffset }, inner) &&
    precedes(inner, { fromIndex: outer.toIndex, fromOffset: outer.toOffset })
  );
}

/** What `parts`, which are ascending and within `whole`, leave of it. */
export function rangesBetween(whole: EntryRange, parts: readonly EntryRange[]): EntryRange[] {
  const left: EntryRange[] = [];
  let { fromIndex, fromOffset } = whole;
  const end = { ...whole, fromIndex: whole.toIndex, fromOffset: whole.toOffset };
  for (const part of [...parts, end]) {
    if (part.fromIndex > fromIndex) {
      left.push({ fromIndex, fromOffset, toIndex: part.fromIndex, toOffset: part.fromOffset });
    }
    [fromIndex, fromOffset] = [part.toIndex, part.toOffset];
  }
  return left;
}

export function byIndex(a: EntryRange, b: EntryRange): number {
  return a.fromIndex - b.fromIndex;
}
