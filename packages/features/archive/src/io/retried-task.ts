import {
  type Backoff,
  backoffDelayMs,
  type Clock,
  EQUAL_JITTER,
  jitteredMs,
  messageOf,
  type Random,
} from "@stratalog/base";

const BACKOFF: Backoff = { firstMs: 500, maxMs: 60_000 };

/**
 * A background task that backs off exponentially after a failure. It has no timer: its owner calls
 * `start` regularly, and the call does nothing during the back-off.
 */
export class RetriedTask {
  /** The error message of the last attempt, if that failed. */
  trouble: string | undefined;
  readonly #clock: Clock;
  readonly #random: Random;
  #runningCount = 0;
  #failureCount = 0;
  #notBeforeMs = -Infinity;

  constructor({ clock, random }: { readonly clock: Clock; readonly random: Random }) {
    this.#clock = clock;
    this.#random = random;
  }

  get isRunning(): boolean {
    return this.#runningCount > 0;
  }

  get isPausing(): boolean {
    return this.#clock.monotonicMs() < this.#notBeforeMs;
  }

  /** Runs the work, unless it is already running or backing off. */
  start(work: () => Promise<void>): void {
    if (!this.isRunning && !this.isPausing) void this.run(work);
  }

  /** Runs the work in any case. Never rejects: a failure is kept in `trouble`. */
  async run(work: () => Promise<void>): Promise<void> {
    this.#runningCount++;
    try {
      await work();
      this.trouble = undefined;
      this.#failureCount = 0;
    } catch (error) {
      this.trouble = messageOf(error);
      const delayMs = backoffDelayMs(BACKOFF, ++this.#failureCount);
      this.pause(jitteredMs(delayMs, EQUAL_JITTER, this.#random));
    } finally {
      this.#runningCount--;
    }
  }

  /** Clears the error when the failed work is no longer needed, since no retry will clear it. */
  forgetTrouble(): void {
    if (!this.isRunning) this.trouble = undefined;
  }

  pause(delayMs: number): void {
    this.#notBeforeMs = this.#clock.monotonicMs() + delayMs;
  }
}
