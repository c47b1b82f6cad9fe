/** A wall clock as it was once set, in a form that can be stored and sent. */
export interface PastClock {
  /** What it would show now, if it had not been changed. */
  readonly wallMs: number;
  /** How long ago it was last in use. Negative if it is expected to stay in use for that long. */
  readonly agoMs: number;
}

interface Entry {
  /** The wall clock minus the monotonic clock. */
  readonly offsetMs: number;
  /** On the monotonic clock. */
  readonly untilMs: number;
}

export const PAST_CLOCKS_MAX = 32;

/**
 * The wall clocks that may have made stored timestamps. A timestamp from within a window was made
 * by a clock that was in use within that window. By the slowest of those clocks, it therefore
 * cannot look older than it is.
 */
export class ClockHistory {
  /** Ascending in both fields: a clock is dropped when a slower one was in use at least as long. */
  #entries: Entry[] = [];

  add({ wallMs, agoMs }: PastClock, monotonicMs: number): void {
    const added = { offsetMs: wallMs - monotonicMs, untilMs: monotonicMs - agoMs };
    if (this.#entries.some((entry) => covers(entry, added))) return;
    const kept = this.#entries.filter((entry) => !covers(added, entry));
    this.#entries = [...kept, added].toSorted((a, b) => a.offsetMs - b.offsetMs);
    if (this.#entries.length > PAST_CLOCKS_MAX) this.#mergeClosest();
  }

  /** What the slowest clock of the last `windowMs` would show now, or Infinity if there is none. */
  slowestMs(windowMs: number, monotonicMs: number): number {
    const slowest = this.#entries.find(({ untilMs }) => monotonicMs - untilMs <= windowMs);
    return Math.floor(monotonicMs + (slowest?.offsetMs ?? Infinity));
  }

  list(monotonicMs: number): readonly PastClock[] {
    return this.#entries.map(({ offsetMs, untilMs }) => ({
      wallMs: Math.floor(monotonicMs + offsetMs),
      agoMs: Math.floor(monotonicMs - untilMs),
    }));
  }

  /** Lets the slower of the two most similar clocks stand for both, which only lengthens windows. */
  #mergeClosest(): void {
    const pairs = this.#entries.flatMap(({ offsetMs }, at, all) => {
      const next = all[at + 1];
      return next ? { at, gapMs: next.offsetMs - offsetMs, merged: { ...next, offsetMs } } : [];
    });
    const { at, merged } = pairs.reduce((best, pair) => (pair.gapMs < best.gapMs ? pair : best));
    this.#entries.splice(at, 2, merged);
  }
}

function covers(a: Entry, b: Entry): boolean {
  return a.offsetMs <= b.offsetMs && a.untilMs >= b.untilMs;
}
