// A gap is a range of offsets whose objects are lost, and that an operator has given up in a
// restore. Readers pass it as they pass the offsets of an aborted transaction.
import type { ArchiveState } from "./archive-state.ts";

export type ArchiveGap = NonNullable<ArchiveState["gaps"]>[number];

/** Returns `offset`, or the end of the gap that contains it. */
export function skipGap({ gaps }: ArchiveState, offset: number): number {
  return (
    gaps?.find((gap) => gap.fromOffset <= offset && offset < gap.endOffset)?.endOffset ?? offset
  );
}

/** Adds gaps to a state, and merges those that touch. */
export function withGaps(state: ArchiveState, added: readonly ArchiveGap[]): ArchiveState {
  if (added.length === 0) return state;
  const all = [...(state.gaps ?? []), ...added].toSorted((a, b) => a.fromOffset - b.fromOffset);
  const gaps: { fromOffset: number; endOffset: number }[] = [];
  for (const { fromOffset, endOffset } of all) {
    const last = gaps.at(-1);
    if (last === undefined || last.endOffset < fromOffset) gaps.push({ fromOffset, endOffset });
    else last.endOffset = Math.max(last.endOffset, endOffset);
  }
  return { ...state, gaps };
}

/** The gaps that lie between the archive's start and its end. */
export function currentGaps({
  gaps = [],
  startOffset,
  endOffset,
}: ArchiveState): readonly ArchiveGap[] {
  return gaps.filter((gap) => gap.endOffset > startOffset && gap.fromOffset < endOffset);
}
