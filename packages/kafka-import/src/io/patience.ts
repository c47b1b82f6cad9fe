import { CodedError, sleep, type Time } from "@stratalog/base";

/** Whom an import waits for, and how long. */
export interface PatienceOptions {
  readonly time: Time;
  readonly signal: AbortSignal;
  /** How long a failure may last. */
  readonly patienceMs: number;
  readonly note: (text: string) => void;
}

const PAUSE_MS = { first: 50, max: 1_000 };
/** Elections are shorter, and need no word. */
const QUIET_MS = 3_000;
const NOTE_INTERVAL_MS = 10_000;

/** Waits out failures that may pass, and tells of those that last. */
export class Patience {
  readonly #options: PatienceOptions;
  #notedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: PatienceOptions) {
    this.#options = options;
  }

  /** Repeats an action until it succeeds, fails for good, or has failed for too long. */
  async insist<T>(action: () => Promise<T>): Promise<T> {
    const { time, signal, patienceMs, note } = this.#options;
    let sinceMs: number | undefined;
    for (let pauseMs = PAUSE_MS.first; ; pauseMs = Math.min(2 * pauseMs, PAUSE_MS.max)) {
      try {
        return await action();
      } catch (thrown) {
        const error = CodedError.from(thrown);
        const nowMs = time.clock.monotonicMs();
        sinceMs ??= nowMs;
        if (!error.retriable || nowMs - sinceMs >= patienceMs) throw error;
        if (nowMs - sinceMs >= QUIET_MS && nowMs - this.#notedAtMs >= NOTE_INTERVAL_MS) {
          this.#notedAtMs = nowMs;
          note(`waiting: ${error.message}`);
        }
      }
      await sleep(time.timers, pauseMs, signal);
    }
  }
}
