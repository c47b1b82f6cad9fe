/** A client that was idle may use this much of its rate at once. */
const BURST_SECONDS = 2;
/** The time over which `usedPerSecond` averages. */
const AVERAGE_SECONDS = 5;

/**
 * A token bucket that can run into debt. A batch is charged when its size is known, however large
 * it is, and the next one waits until the debt is paid. Times are monotonic.
 */
export class RateBucket {
  readonly perSecond: number;
  #balance: number;
  /** What was charged, fading exponentially. */
  #recent = 0;
  #updatedMs: number;

  constructor(perSecond: number, nowMs: number) {
    this.perSecond = perSecond;
    this.#balance = perSecond * BURST_SECONDS;
    this.#updatedMs = nowMs;
  }

  charge(amount: number, nowMs: number): void {
    this.#refill(nowMs);
    this.#balance -= amount;
    this.#recent += amount;
  }

  /** The time until the debt is paid; 0 without debt. */
  waitMs(nowMs: number): number {
    this.#refill(nowMs);
    return this.#balance >= 0 ? 0 : Math.ceil((-this.#balance / this.perSecond) * 1_000);
  }

  usedPerSecond(nowMs: number): number {
    this.#refill(nowMs);
    return this.#recent / AVERAGE_SECONDS;
  }

  #refill(nowMs: number): void {
    const seconds = (nowMs - this.#updatedMs) / 1_000;
    this.#updatedMs = nowMs;
    const earned = seconds * this.perSecond;
    this.#balance = Math.min(this.#balance + earned, this.perSecond * BURST_SECONDS);
    this.#recent *= Math.exp(-seconds / AVERAGE_SECONDS);
  }
}
