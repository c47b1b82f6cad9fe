import { type Clock, slowestWallMs } from "@stratalog/base";

/** A pass that is not complete this long after it was due is overdue. */
const GRACE_MS = 7 * 86_400_000;

/** When the next pass is due. `sinceMs` is the stored wall-clock time of the last one. */
export class ScrubSchedule {
  readonly #clock: Clock;
  readonly #intervalMs: number;
  /** The monotonic time of the last pass's end, or else of this broker's start. */
  #countedFromMs: number;

  constructor(clock: Clock, intervalMs: number) {
    this.#clock = clock;
    this.#intervalMs = intervalMs;
    this.#countedFromMs = clock.monotonicMs();
  }

  notePass(): void {
    this.#countedFromMs = this.#clock.monotonicMs();
  }

  /** The time since `sinceMs`, or 0 without it. A jump of the wall clock never raises it. */
  ageMs(sinceMs: number | undefined): number {
    if (sinceMs === undefined) return 0;
    const clock = this.#clock;
    const nowMs = slowestWallMs(clock, this.#intervalMs + GRACE_MS, "counted", sinceMs);
    return Math.max(nowMs - sinceMs, clock.monotonicMs() - this.#countedFromMs);
  }

  dueInMs(sinceMs: number | undefined): number {
    // A time from a clock that was far ahead must not put the next pass off for years.
    if (sinceMs === undefined || sinceMs > this.#clock.wallMs() + this.#intervalMs) return 0;
    return Math.max(0, Math.ceil(this.#intervalMs - this.ageMs(sinceMs)));
  }

  isOverdue(sinceMs: number | undefined): boolean {
    return this.ageMs(sinceMs) > this.#intervalMs + GRACE_MS;
  }
}
