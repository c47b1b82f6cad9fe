import { type Backoff, backoffDelayMs, CodedError, sleep, type Time } from "@stratalog/base";

/** Options of `Retrier`. */
export interface RetrierOptions {
  readonly time: Time;
  readonly signal: AbortSignal;
  /** How long work is retried without progress, counted from its first failure. */
  readonly retryTimeoutMs: number;
  readonly note: (text: string) => void;
}

/** The outcome of one attempt at work that can partly succeed. */
export interface Attempt {
  readonly failure: CodedError | undefined;
  readonly hasAdvanced: boolean;
}

/** Takes an attempt's outcome. Resolves when the next attempt is due, or rejects to give up. */
export type RetryPacer = (attempt: Attempt) => Promise<void>;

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
  async retry<T>(action: () => Promise<T>): Promise<T> {
    const pace = this.pacer();
    for (;;) {
      try {
        return await action();
      } catch (error) {
        await pace({ failure: CodedError.from(error), hasAdvanced: false });
      }
    }
  }

  /** Paces a series of attempts. Any progress restarts the time limit and the backoff. */
  pacer(): RetryPacer {
    const { time, signal, retryTimeoutMs } = this.#options;
    let failingSinceMs: number | undefined;
    let stall: { readonly sinceMs: number; attemptCount: number } | undefined;
    return async ({ failure, hasAdvanced }) => {
      if (failure === undefined) {
        failingSinceMs = stall = undefined;
        return;
      }
      if (!failure.retriable) throw failure;
      const nowMs = time.clock.monotonicMs();
      // The limit counts from the first failure, because a single attempt may take long.
      if (hasAdvanced || stall === undefined) stall = { sinceMs: nowMs, attemptCount: 0 };
      if (nowMs - stall.sinceMs >= retryTimeoutMs) throw failure;
      failingSinceMs ??= nowMs;
      if (nowMs - failingSinceMs >= QUIET_MS) this.#note(failure, nowMs);
      await sleep(time.timers, backoffDelayMs(BACKOFF, ++stall.attemptCount), signal);
    };
  }

  #note({ message }: CodedError, nowMs: number): void {
    if (nowMs - this.#notedAtMs < NOTE_INTERVAL_MS) return;
    this.#notedAtMs = nowMs;
    this.#options.note(`waiting: ${message}`);
  }
}
