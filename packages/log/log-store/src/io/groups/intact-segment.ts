import type { Segment } from "../segments/segment.ts";
import type { GroupEntry } from "./group-entry.ts";

/** Whether a segment is an undamaged part of its log. */
export function isIntactSegment(
  { state, segments, isDropped }: GroupEntry,
  segment: Segment,
): boolean {
  const { baseIndex } = segment.info;
  // Segments from before a reset stay in the list until it is flushed.
  const isInLog = baseIndex >= state.shape.firstIndex && segments.list.includes(segment);
  return (
    isInLog && !isDropped && state.damage === undefined && !state.damagedSegments.has(baseIndex)
  );
}
