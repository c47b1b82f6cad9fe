import { type Backoff, backoffDelayMs, type Clock, type Random } from "@stratalog/base";

const BACKOFF: Backoff = { firstMs: 500, maxMs: 60_000 };

/** Work against the store that is tried again after a failure, ever more slowly. */
export class Chore {
  /** Why the last attempt has failed. */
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

  /** Runs the work unless it is running, or pausing. */
  start(work: () => Promise<void>): void {
    if (!this.isRunning && !this.isPausing) void this.run(work);
  }

  /** Never rejects. */
  async run(work: () => Promise<void>): Promise<void> {
    this.#runningCount++;
    try {
      await work();
      this.trouble = undefined;
      this.#failureCount = 0;
    } catch (error) {
      this.trouble = error instanceof Error ? error.message : String(error);
      const boundMs = backoffDelayMs(BACKOFF, ++this.#failureCount);
      this.pause(boundMs * (0.5 + this.#random.fraction() / 2));
    } finally {
      this.#runningCount--;
    }
  }

  /** The work that has failed is no longer needed, so nothing will succeed in its place. */
  forgetTrouble(): void {
    if (!this.isRunning) this.trouble = undefined;
  }

  pause(delayMs: number): void {
    this.#notBeforeMs = this.#clock.monotonicMs() + delayMs;
  }
}
