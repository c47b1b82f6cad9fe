import type { Time, Timer } from "@stratalog/base";

/** Intervals between samples. Each sample wakes the process, so an idle one takes fewer. */
const BUSY_SAMPLE_MS = 50;
const IDLE_SAMPLE_MS = 250;
/** The event loop is busy when it worked for more than this share of the last interval. */
const BUSY_SHARE = 0.05;
const SLOT_MS = 1_000;
const SLOT_COUNT = 10;

/**
 * The longest delay of the event loop in the last ten seconds. Reading changes nothing, so any
 * number of readers see the same value.
 */
export class EventLoopDelay {
  readonly #time: Time;
  readonly #workedMs: () => number;
  /** The longest delay in each of the last slots, newest last. */
  readonly #slots: { readonly slot: number; delayMs: number }[] = [];
  #timer: Timer;

  /** `workedMs` gives the time that the event loop has worked since the process began. */
  constructor(time: Time, workedMs: () => number) {
    this.#time = time;
    this.#workedMs = workedMs;
    this.#timer = this.#schedule(BUSY_SAMPLE_MS);
  }

  get maxMs(): number {
    return Math.max(0, ...this.#slots.map(({ delayMs }) => delayMs));
  }

  stop(): void {
    this.#timer.cancel();
  }

  #schedule(intervalMs: number): Timer {
    const { clock, timers } = this.#time;
    const [startMs, workedBeforeMs] = [clock.monotonicMs(), this.#workedMs()];
    // Other periodic work is due at the same multiples, so the process wakes up once for both.
    const waitMs = intervalMs - (startMs % intervalMs);
    return timers.after(waitMs, () => {
      const nowMs = clock.monotonicMs();
      this.#record(Math.floor(nowMs / SLOT_MS), nowMs - startMs - waitMs);
      const isBusy = this.#workedMs() - workedBeforeMs > BUSY_SHARE * (nowMs - startMs);
      this.#timer = this.#schedule(isBusy ? BUSY_SAMPLE_MS : IDLE_SAMPLE_MS);
    });
  }

  #record(slot: number, delayMs: number): void {
    const newest = this.#slots.at(-1);
    if (newest?.slot === slot) newest.delayMs = Math.max(newest.delayMs, delayMs);
    else this.#slots.push({ slot, delayMs });
    while ((this.#slots[0]?.slot ?? slot) < slot - SLOT_COUNT) this.#slots.shift();
  }
}
