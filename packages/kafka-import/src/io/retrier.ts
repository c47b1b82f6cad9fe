import { type Backoff, CodedError, retry, type Time } from "@stratalog/base";

/** Options of `Retrier`. */
export interface RetrierOptions {
  readonly time: Time;
  readonly signal: AbortSignal;
  /** How long an action is retried, counted from its first failure. */
  readonly retryTimeoutMs: number;
  readonly note: (text: string) => void;
}

const BACKOFF: Backoff = { firstMs: 50, maxMs: 1_000 };
/** Failures are not reported for this long, because a leader election takes less. */
const QUIET_MS = 3_000;
const NOTE_INTERVAL_MS = 10_000;

/** Retries temporary failures, and tells the operator about those that last. */
export class Retrier {
  readonly #options: RetrierOptions;
  #notedAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: RetrierOptions) {
    this.#options = options;
  }

  /** Repeats an action until it succeeds, fails permanently, or has been failing for too long. */
  retry<T>(action: () => Promise<T>): Promise<T> {
    const { time, signal, retryTimeoutMs, note } = this.#options;
    // The limit counts from the first failure, because a single attempt may legitimately take long.
    let sinceMs: number | undefined;
    const shouldRetry = (thrown: unknown): boolean => {
      const error = CodedError.from(thrown);
      const nowMs = time.clock.monotonicMs();
      sinceMs ??= nowMs;
      if (!error.retriable || nowMs - sinceMs >= retryTimeoutMs) return false;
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
