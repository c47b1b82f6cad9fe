import { shape, type Shaped } from "@stratalog/base";

/** Clocks that differ by less count as the same one. */
const SKEW_MS_MIN = 1_000;
/** A clock that is still in use is backed up as if it stayed for this long, and then again. */
const IN_USE_MS = 300_000;

const ms = shape.integer(Number.MIN_SAFE_INTEGER);

/** A wall clock whose timestamps look older than they are. */
export const slowClockShape = shape.exact({
  behindMs: ms,
  /** It also stands for the clocks that are ahead of it by up to this much. */
  spreadMs: ms,
  /** When it was last in use. */
  untilMs: ms,
});
export type SlowClock = Shaped<typeof slowClockShape>;

/** The brokers' present and past clocks, measured by the fastest present one, which shows `wallMs`. */
export const clockBackupShape = shape.exact({ wallMs: ms, clocks: shape.list(slowClockShape) });
export type ClockBackup = Shaped<typeof clockBackupShape>;

/** Returns what to back up of the `known` clocks, or `last` itself if that still describes them. */
export function nextClockBackup(last: ClockBackup | undefined, known: ClockBackup): ClockBackup {
  const { wallMs } = known;
  const slow = known.clocks.filter(isSlow);
  const isCurrent =
    last !== undefined &&
    last.clocks.every((saved) => slow.some((clock) => areAlike(saved, clock))) &&
    slow.every((clock) =>
      last.clocks.some(
        (saved) => areAlike(saved, clock) && clock.untilMs < saved.untilMs + SKEW_MS_MIN,
      ),
    );
  if (isCurrent) return last;
  const clocks = slow.map((clock) =>
    clock.untilMs < wallMs ? clock : { ...clock, untilMs: clock.untilMs + IN_USE_MS },
  );
  return { wallMs, clocks };
}

/**
 * Measures a backup's clocks by another machine's, which shows `nowMs`. A backup from the future
 * was dated by a clock that was ahead, and counts as taken now.
 */
export function slowClocksAt({ wallMs, clocks }: ClockBackup, nowMs: number): readonly SlowClock[] {
  const aheadMs = Math.max(0, wallMs - nowMs);
  return clocks.map(({ behindMs, spreadMs, untilMs }) => ({
    behindMs: behindMs - aheadMs,
    spreadMs,
    untilMs: untilMs - aheadMs,
  }));
}

/** The latest time at which a timestamp can have been made, by a right clock or by one of these. */
export function latestTimeOf(timestampMs: number, clocks: readonly SlowClock[]): number {
  return clocks.reduce((latestMs, { behindMs, spreadMs, untilMs }) => {
    const madeMs = timestampMs + behindMs;
    const hasShownIt = madeMs - spreadMs < untilMs + SKEW_MS_MIN;
    return hasShownIt ? Math.max(latestMs, Math.min(madeMs, untilMs)) : latestMs;
  }, timestampMs);
}

function isSlow({ behindMs }: SlowClock): boolean {
  return behindMs >= SKEW_MS_MIN;
}

function areAlike(a: SlowClock, b: SlowClock): boolean {
  return Math.abs(a.behindMs - b.behindMs) + Math.abs(a.spreadMs - b.spreadMs) < SKEW_MS_MIN;
}
