import type { Time, Timer } from "@stratalog/base";

/** A wait for a quota is checked at this interval, so that a raised quota ends it. */
export const RECHECK_MS = 500;

/**
 * The pauses of one stream for its user's quota. A pause lasts until the debt at its beginning is
 * paid. Later debt of the user's other streams does not lengthen it, so no stream starves.
 */
export class QuotaPause {
  readonly #time: Time;
  readonly #debtMs: () => number;
  readonly #onCheck: () => void;
  #untilMs = 0;
  #timer: Timer | undefined;

  /** `onCheck` is called every `RECHECK_MS` during a pause, and at its end. */
  constructor(time: Time, debtMs: () => number, onCheck: () => void) {
    this.#time = time;
    this.#debtMs = debtMs;
    this.#onCheck = onCheck;
  }

  get isOn(): boolean {
    return this.#timer !== undefined;
  }

  /** The rest of the pause, in whole milliseconds. */
  get leftMs(): number {
    return this.isOn ? Math.max(0, Math.ceil(this.#untilMs - this.#time.clock.monotonicMs())) : 0;
  }

  /** Pauses if the user is in debt. A stream calls it when it opens, and after each charge. */
  beginIfDue(): void {
    this.#pauseFor(this.#debtMs());
  }

  cancel(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #pauseFor(waitMs: number): void {
    if (waitMs === 0) return;
    this.#untilMs = this.#time.clock.monotonicMs() + waitMs;
    this.#timer ??= this.#time.timers.after(Math.min(waitMs, RECHECK_MS), () => {
      const leftMs = Math.min(this.leftMs, this.#debtMs());
      this.#timer = undefined;
      this.#pauseFor(leftMs);
      this.#onCheck();
    });
  }
}
