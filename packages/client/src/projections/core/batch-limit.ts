/** One transaction, as far as the size of the next one depends on it. */
export interface BatchAttempt {
  readonly recordCount: number;
  readonly spentMs: number;
}

/** The options of the projection. */
export interface BatchOptions {
  readonly max: number;
  readonly timeoutMs: number;
}

/** With the default backoff, this repeats a batch twice. */
const PATIENCE_MS_MIN = 500;
/** It outlasts a rate limit that counts by the minute. */
const PATIENCE_MS_MAX = 120_000;

/**
 * How many records a transaction takes. An error does not say whether a smaller batch would help,
 * so the outcomes decide:
 *
 * - A failed batch is repeated whole for a while, in case the failure passes by itself.
 * - After that, and at once if it was short of time, each failure halves it. So a batch that is too
 *   large soon fits, and a bad record is narrowed down to its stored batch.
 * - When a batch as large as the failed one succeeds, the size was not the cause. The limit goes
 *   back up, and the next failure gets twice the time to pass that this one has needed.
 */
export class BatchLimit {
  /** A transaction rounds it up to whole stored batches. */
  max: number;
  readonly #options: BatchOptions;
  /** For how much longer failures leave the size alone. */
  #patienceMs = PATIENCE_MS_MIN;
  /** The last failure, until it is known that its size was not the cause. */
  #suspect: { readonly recordCount: number; readonly lastedMs: number } | undefined;

  constructor(options: BatchOptions) {
    this.#options = options;
    this.max = options.max;
  }

  /** `isRetry` is whether the transaction before this one has failed too. */
  onFailed({ recordCount, spentMs }: BatchAttempt, backoffMs: number, isRetry: boolean): void {
    const isRepeatedWhole = this.#patienceMs > 0 && spentMs < this.#options.timeoutMs / 2;
    if (!isRepeatedWhole) this.max = Math.ceil(Math.min(this.max, recordCount) / 2);
    // Patience must also run out without a backoff.
    const lostMs = Math.max(1, spentMs + backoffMs);
    this.#patienceMs -= lostMs;
    const earlierMs = isRetry ? (this.#suspect?.lastedMs ?? 0) : 0;
    this.#suspect = {
      recordCount: Math.min(recordCount, this.#options.max),
      lastedMs: earlierMs + lostMs,
    };
  }

  /** `isFailureAhead` is whether records of the last failed batch are still to come. */
  onApplied({ recordCount, spentMs }: BatchAttempt, isFailureAhead: boolean): void {
    const countInHalfTheTime = (recordCount * this.#options.timeoutMs) / 2 / Math.max(1, spentMs);
    const suspect = this.#suspect;
    if (suspect !== undefined && recordCount >= suspect.recordCount) {
      this.#suspect = undefined;
      this.#patienceMs = Math.min(Math.max(PATIENCE_MS_MIN, 2 * suspect.lastedMs), PATIENCE_MS_MAX);
      this.#raiseTo(Math.floor(countInHalfTheTime));
    } else if (!isFailureAhead && recordCount >= this.max && countInHalfTheTime > 2 * recordCount) {
      this.#raiseTo(2 * this.max);
    }
  }

  #raiseTo(max: number): void {
    this.max = Math.min(Math.max(this.max, max), this.#options.max);
  }
}
