import { type Backoff, CodedError, retry, type Time } from "@stratalog/base";

/** Options of `Retrier`. */
export interface PatienceOptions {
  readonly time: Time;
  readonly signal: AbortSignal;
  /** How long an action is retried, counted from its first failure. */
  readonly patienceMs: number;
  readonly note: (text: string) => void;
}

const BACKOFF: Backoff = { firstMs: 50, maxMs: 1_000 };
/** Failures are not reported for this long, because a leader election takes less. */
const QUIET_MS = 3_000;
const NOTE_INTERVAL_MS = 10_000;

/** Retries temporary failures, and tells the operator about those that last. */
export class Patience {
  readonly #options: PatienceOptions;
  #notedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: PatienceOptions) {
    this.#options = options;
  }

  /** Repeats an action until it succeeds, fails permanently, or has been failing for too long. */
  insist<T>(action: () => Promise<T>): Promise<T> {
    const { time, signal, patienceMs, note } = this.#options;
    // The limit counts from the first failure, because a single attempt may legitimately take long.
    let sinceMs: number | undefined;
    const shouldRetry = (thrown: unknown): boolean => {
      const error = CodedError.from(thrown);
      const nowMs = time.clock.monotonicMs();
      sinceMs ??= nowMs;
      if (!error.retriable || nowMs - sinceMs >= patienceMs) return false;
      if (nowMs - sinceMs >= QUIET_MS && nowMs - this.#notedAtMs >= NOTE_INTERVAL_MS) {
        this.#notedAtMs = nowMs;
        note(`waiting: ${error.message}`);
      }
      return true;
    };
    const attempt = async (): Promise<T> => {
      try {
        return await action();
      } catch (error) {
        throw CodedError.from(error);
      }
    };
    return retry(attempt, { timers: time.timers, backoff: BACKOFF, signal, shouldRetry });
  }
}
