import { type Clock, slowestWallMs } from "@stratalog/base";
import type { ClockChange } from "../core/queue-change.ts";

/** A smaller difference between two wall clocks moves no job. */
const SHIFT_MS_MIN = 1_000;
/** How old the log's last reading may be when a backoff begins, and while backoffs run. */
const READING_AGE_MS_MAX = { beginning: 1_000, running: 60_000 } as const;

/** A leader's wall clock, at a time on this broker's monotonic clock. */
export interface ClockReading {
  readonly wallMs: number;
  readonly monotonicMs: number;
}

/**
 * Keeps backoffs at their length when the leader's wall clock changes, by a jump or with a new
 * leader. Their ends are stored as wall-clock times, so the log also gets readings of that clock.
 * A leader whose clock does not continue the last reading moves the ends by the difference.
 */
export class BackoffClock {
  readonly #clock: Clock;
  /** The clock that the stored ends refer to, minus the monotonic clock. */
  #offsetMs: number | undefined;
  #recordedAtMs = -Infinity;

  /** `inherited` is the log's last reading, with the time when this replica learned of it. */
  constructor(clock: Clock, inherited: ClockReading | undefined) {
    this.#clock = clock;
    if (inherited === undefined) return;
    const nowMs = clock.monotonicMs();
    const knownForMs = nowMs - inherited.monotonicMs;
    // Both are lower bounds of the previous leader's clock. The first is exact on a follower that
    // was in sync. The second also covers the time in which this replica was down.
    const previousMs = Math.max(
      inherited.wallMs + knownForMs,
      slowestWallMs(clock, knownForMs + READING_AGE_MS_MAX.running),
    );
    this.#offsetMs = previousMs - nowMs;
  }

  /** Returns the change that must be decided before a backoff begins or ends, if there is one. */
  check(backoff: keyof typeof READING_AGE_MS_MAX): ClockChange | undefined {
    if (this.#clock.isSetOnPurpose === true) return undefined;
    const [timeMs, nowMs] = [this.#clock.wallMs(), this.#clock.monotonicMs()];
    const offsetMs = timeMs - nowMs;
    const movedMs = Math.ceil(offsetMs - (this.#offsetMs ?? offsetMs));
    const shiftMs = Math.abs(movedMs) < SHIFT_MS_MIN ? 0 : movedMs;
    if (shiftMs === 0 && nowMs - this.#recordedAtMs < READING_AGE_MS_MAX[backoff]) return undefined;
    [this.#offsetMs, this.#recordedAtMs] = [offsetMs, nowMs];
    return { type: "clock", queue: 0, timeMs, shiftMs };
  }
}
