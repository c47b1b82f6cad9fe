/** What one transaction covers. An offset of several partitions is the sum of theirs. */
export interface StepExtent {
  readonly end: number;
  readonly recordCount: number;
}

/**
 * The retries of one partition, or in time order of all. A failing batch is halved until it fits
 * its time, or is the one stored batch that fails. It grows again once that range has been applied.
 */
export class RetryState {
  /** The number of the next attempt. It counts for all records of the batch that failed first. */
  attempt = 1;
  /** Only these lengthen the backoff and use up `retry.attempts`. */
  failuresInARow = 0;
  /** How many records that attempt takes, rounded up to whole stored batches. */
  max: number;
  /** The last failure, until all of its records have been applied. */
  error: Error | undefined;
  readonly #limits: { readonly max: number; readonly attempts: number };
  #firstFailedEnd = -Infinity;
  #failedEnd = -Infinity;

  constructor(limits: { readonly max: number; readonly attempts: number }) {
    this.#limits = limits;
    this.max = limits.max;
  }

  onFailed({ end, recordCount }: StepExtent, error: Error): void {
    this.error = error;
    this.failuresInARow++;
    this.attempt = Math.min(this.attempt + 1, this.#limits.attempts);
    if (recordCount === 0) return;
    if (this.#firstFailedEnd === -Infinity) this.#firstFailedEnd = end;
    this.#failedEnd = end;
    // The error that stops the projection should name a single stored batch.
    const isLast = this.attempt >= this.#limits.attempts;
    this.max = isLast ? 1 : Math.ceil(Math.min(this.max, recordCount) / 2);
  }

  /** `stored` is the offset afterwards. With `hasTime`, twice the records would fit the time limit. */
  onSucceeded({ end, recordCount }: StepExtent, stored: number, hasTime: boolean): void {
    const isFailureAhead = stored === end && end < this.#failedEnd;
    if (recordCount > 0 || !isFailureAhead) this.failuresInARow = 0;
    if (isFailureAhead) return;
    [this.error, this.#failedEnd] = [undefined, -Infinity];
    if (stored !== end || end >= this.#firstFailedEnd)
      [this.attempt, this.#firstFailedEnd] = [1, -Infinity];
    if (hasTime && recordCount >= this.max) this.max = Math.min(2 * this.max, this.#limits.max);
  }
}
