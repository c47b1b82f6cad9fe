/** A pattern's times must be counted one by one, so the count for one outage stops here. */
const MISSED_COUNT_MAX = 100;

/** The times of a schedule. */
export interface Timetable {
  /** The first time after `afterMs`; Infinity if there is none. */
  next(afterMs: number): number;
  /** The latest time up to `nowMs`, and how many lie before it from the time `firstMs` on. */
  latest(firstMs: number, nowMs: number): { readonly timeMs: number; readonly missedCount: number };
}

export function intervalTimetable(everyMs: number, anchorMs: number): Timetable {
  return {
    next: (afterMs) => anchorMs + (Math.floor((afterMs - anchorMs) / everyMs) + 1) * everyMs,
    latest(firstMs, nowMs) {
      const missedCount = Math.floor((nowMs - firstMs) / everyMs);
      return { timeMs: firstMs + missedCount * everyMs, missedCount };
    },
  };
}

/** The timetable of a pattern, given the function that finds its next time. */
export function cronTimetable(next: Timetable["next"]): Timetable {
  return {
    next,
    latest(firstMs, nowMs) {
      let timeMs = firstMs;
      for (let missedCount = 0; missedCount < MISSED_COUNT_MAX; missedCount++) {
        const nextMs = next(timeMs);
        if (nextMs > nowMs) return { timeMs, missedCount };
        timeMs = nextMs;
      }
      return { timeMs: bisectLatest(next, timeMs, nowMs), missedCount: MISSED_COUNT_MAX };
    },
  };
}

/** The latest time up to `nowMs`, given an earlier or the same one. */
function bisectLatest(next: Timetable["next"], knownMs: number, nowMs: number): number {
  let [timeMs, highMs] = [knownMs, nowMs];
  while (timeMs < highMs) {
    const middleMs = Math.floor((timeMs + highMs) / 2);
    const nextMs = next(middleMs);
    if (nextMs > nowMs) highMs = middleMs;
    else timeMs = nextMs;
  }
  return timeMs;
}
