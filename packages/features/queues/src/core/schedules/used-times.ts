/** A half-open range of wall-clock time. */
interface TimeRange {
  readonly fromMs: number;
  readonly endMs: number;
}

/**
 * The times that a schedule must not fire any more, as ascending ranges with gaps between them. A
 * single "last time" would silence the schedule for years after a clock had been years ahead.
 *
 * Invariant: a used time stays used. To limit the number of ranges, gaps are closed.
 */
export type UsedTimes = readonly TimeRange[];

/**
 * A used time also uses up this much time before it. Otherwise a new leader whose clock is slightly
 * behind would catch up on the same outage again.
 */
export const CLOCK_SKEW_MS = 60_000;
const RANGES_MAX = 8;

export function withUsedTime(used: UsedTimes, timeMs: number): UsedTimes {
  const added = { fromMs: Math.max(0, timeMs - CLOCK_SKEW_MS), endMs: timeMs + 1 };
  return mergeUsedTimes([...used, added], timeMs);
}

/** Merges ranges that are in any order. The gaps around `nowMs` stay open. */
export function mergeUsedTimes(ranges: readonly TimeRange[], nowMs: number): UsedTimes {
  const gaps: TimeRange[] = [];
  const [first, ...rest] = ranges.toSorted((a, b) => a.fromMs - b.fromMs);
  if (first === undefined) return [];
  let { endMs } = first;
  for (const range of rest) {
    if (range.fromMs > endMs) gaps.push({ fromMs: endMs, endMs: range.fromMs });
    endMs = Math.max(endMs, range.endMs);
  }
  // If the clock has just jumped, the true time lies in one of the nearest gaps.
  const nearest = [
    gaps.findLast((gap) => gap.endMs <= nowMs),
    gaps.find((gap) => gap.endMs > nowMs),
  ];
  const weightOf = (gap: TimeRange): number =>
    nearest.includes(gap) ? Number.MAX_SAFE_INTEGER : gap.endMs - gap.fromMs;
  const kept = gaps
    .toSorted((a, b) => weightOf(b) - weightOf(a))
    .slice(0, RANGES_MAX - 1)
    .toSorted((a, b) => a.fromMs - b.fromMs);
  const starts = [first.fromMs, ...kept.map((gap) => gap.endMs)];
  return starts.map((fromMs, index) => ({ fromMs, endMs: kept[index]?.fromMs ?? endMs }));
}

/** The last time of the last range that begins at or before `timeMs`, if there is one. */
export function usedUpTo(used: UsedTimes, timeMs: number): number | undefined {
  const range = used.findLast(({ fromMs }) => fromMs <= timeMs);
  return range && range.endMs - 1;
}
