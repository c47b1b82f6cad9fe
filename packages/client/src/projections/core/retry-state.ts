import { type BatchAttempt, BatchLimit, type BatchOptions } from "./batch-limit.ts";

/** One transaction. Without records, it checks a position or moves it past a gap. */
export interface StepAttempt extends BatchAttempt {
  /** The offset after its records. In time order, it is the sum over all partitions. */
  readonly end: number;
}

/** Where the failed batches end. A retry can take fewer records, so they are passed in steps. */
interface FailedRecords {
  /** The attempts are counted until the batch that failed first is applied. */
  readonly firstEnd: number;
  /** The error is reported until the batch that failed last is applied. */
  readonly lastEnd: number;
}

/** The retries of one partition, or in time order of all. */
export class RetryState {
  /** The number of the next attempt, as `apply` sees it. */
  attempt = 1;
  /** Only these lengthen the backoff and use up `retry.attempts`. */
  failuresInARow = 0;
  /** The last failure, until all of its records have been applied. */
  error: Error | undefined;
  readonly #attempts: number;
  readonly #limit: BatchLimit;
  #failed: FailedRecords | undefined;

  constructor(options: BatchOptions & { readonly attempts: number }) {
    this.#attempts = options.attempts;
    this.#limit = new BatchLimit(options);
  }

  /** How many records the next attempt takes, rounded up to whole stored batches. */
  get max(): number {
    // The last attempt takes a single stored batch, so that `apply` can skip a bad record without
    // its neighbours, and the error that stops the projection names only that batch.
    const isLastRetry = this.attempt > 1 && this.attempt >= this.#attempts;
    return isLastRetry ? 1 : this.#limit.max;
  }

  onFailed(step: StepAttempt, error: Error, backoffMs: number): void {
    if (step.recordCount > 0) {
      this.#failed = { firstEnd: this.#failed?.firstEnd ?? step.end, lastEnd: step.end };
      this.#limit.onFailed(step, backoffMs, this.failuresInARow > 0);
    }
    this.error = error;
    this.failuresInARow++;
    this.attempt = Math.min(this.attempt + 1, this.#attempts);
  }

  onApplied(step: StepAttempt): void {
    const { firstEnd, lastEnd } = this.#failed ?? { firstEnd: step.end, lastEnd: step.end };
    const isFailureAhead = step.end < lastEnd;
    if (step.recordCount > 0) {
      this.failuresInARow = 0;
      this.#limit.onApplied(step, isFailureAhead);
    }
    // A check that succeeds says nothing about the records that have failed.
    if (isFailureAhead) return;
    this.failuresInARow = 0;
    this.error = undefined;
    if (step.end >= firstEnd) this.#forgetFailures();
  }

  /** The store had another position than expected, so the failed records are no longer the next. */
  onMoved(): void {
    this.#forgetFailures();
  }

  #forgetFailures(): void {
    this.attempt = 1;
    this.failuresInARow = 0;
    this.error = undefined;
    this.#failed = undefined;
  }
}
