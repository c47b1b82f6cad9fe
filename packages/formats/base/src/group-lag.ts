import { type GroupPlace, nextOffsetAt } from "./group-place.ts";

/** The records that a partition has: those from `start` up to, but not including, `end`. */
export interface OffsetBounds {
  readonly start: number;
  readonly end: number;
}

/** How far a consumer group is behind in a partition, in offsets. */
export interface Lag {
  /** What the group can still read. */
  readonly lag: number;
  /** What was deleted before the group had read it. */
  readonly missed: number;
}

/** Deleted records are no lag, or a group would stay behind in a partition that is empty. */
export function lagWithin(place: GroupPlace, { start, end }: OffsetBounds): Lag {
  const committed = nextOffsetAt(place, start);
  const next = Math.max(committed, start);
  return { lag: Math.max(0, end - next), missed: next - committed };
}
