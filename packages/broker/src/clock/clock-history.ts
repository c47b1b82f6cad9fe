/** A wall clock as it was once set, in a form that can be stored and sent. */
export interface PastClock {
  /** What it would show now, if it had not been changed. */
  readonly wallMs: number;
  /** How long ago it was last in use. Negative if it is expected to stay in use for that long. */
  readonly agoMs: number;
  /** It also stands for the clocks that are ahead of it by up to this much. */
  readonly spreadMs: number;
}

interface Entry {
  /** The wall clock minus the monotonic clock. */
  readonly offsetMs: number;
  /** On the monotonic clock. */
  readonly untilMs: number;
  readonly spreadMs: number;
}

export const PAST_CLOCKS_MAX = 32;

/**
 * The wall clocks that may have made stored timestamps. A timestamp from within a window was made
 * by a clock that was in use within that window. By the slowest of those clocks, it therefore
 * cannot look older than it is.
 */
export class ClockHistory {
  /** The slowest clock comes first. */
  #entries: Entry[] = [];

  add({ wallMs, agoMs, spreadMs }: PastClock, monotonicMs: number): void {
    const added = { offsetMs: wallMs - monotonicMs, untilMs: monotonicMs - agoMs, spreadMs };
    if (this.#entries.some((entry) => covers(entry, added))) return;
    const kept = this.#entries.filter((entry) => !covers(added, entry));
    this.#entries = [...kept, added].toSorted((a, b) => a.offsetMs - b.offsetMs);
    if (this.#entries.length > PAST_CLOCKS_MAX) this.#mergeClosest();
  }

  /**
   * What the slowest clock of the last `windowMs` would show now, or Infinity if there is none.
   * Only the clocks that would have reached `reachedMs` by now count.
   */
  slowestMs(windowMs: number, reachedMs: number, monotonicMs: number): number {
    const slowest = this.#entries.find(
      (entry) =>
        monotonicMs - entry.untilMs <= windowMs &&
        monotonicMs + fastestOffsetMs(entry) >= reachedMs,
    );
    return Math.floor(monotonicMs + (slowest?.offsetMs ?? Infinity));
  }

  list(monotonicMs: number): readonly PastClock[] {
    return this.#entries.map(({ offsetMs, untilMs, spreadMs }) => ({
      wallMs: Math.floor(monotonicMs + offsetMs),
      agoMs: Math.floor(monotonicMs - untilMs),
      spreadMs,
    }));
  }

  /** Lets the slower of the two most similar clocks stand for both, which only lengthens windows. */
  #mergeClosest(): void {
    const pairs = this.#entries.flatMap((entry, at, all) => {
      const next = all[at + 1];
      return next ? { at, gapMs: next.offsetMs - entry.offsetMs, merged: merge(entry, next) } : [];
    });
    const { at, merged } = pairs.reduce((best, pair) => (pair.gapMs < best.gapMs ? pair : best));
    this.#entries.splice(at, 2, merged);
  }
}

function covers(a: Entry, b: Entry): boolean {
  return (
    a.offsetMs <= b.offsetMs && fastestOffsetMs(a) >= fastestOffsetMs(b) && a.untilMs >= b.untilMs
  );
}

function merge(slower: Entry, faster: Entry): Entry {
  const { offsetMs } = slower;
  const spreadMs = Math.max(slower.spreadMs, Math.ceil(fastestOffsetMs(faster) - offsetMs));
  return { offsetMs, untilMs: Math.max(slower.untilMs, faster.untilMs), spreadMs };
}

function fastestOffsetMs({ offsetMs, spreadMs }: Entry): number {
  return offsetMs + spreadMs;
}
