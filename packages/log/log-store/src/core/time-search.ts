/** A search by time, in milliseconds since 1970. */
export interface TimeQuery {
  readonly timestampMs: number;
  /** The broker's wall clock. */
  readonly nowMs: number;
}

/**
 * Finds the first batch at or after a timestamp; batches are visited in log order. A timestamp
 * ahead of the broker's clock does not show when a record was written. Such a batch is skipped when
 * the next batch that is not ahead of the clock is older than the searched timestamp. A search for
 * a future time skips no match.
 */
export class TimeSearch<Batch> {
  readonly #query: TimeQuery;
  /** The first batch ahead of the clock. It is the result, unless `passOlder` discards it. */
  #ahead: Batch | undefined;
  #found: Batch | undefined;

  constructor(query: TimeQuery) {
    this.#query = query;
  }

  /** The batch that was found, after all batches were visited. */
  get result(): Batch | undefined {
    return this.#found ?? this.#ahead;
  }

  /**
   * Visits the next batch, by its newest record timestamp; true when the search is complete. `copy`
   * returns the batch in a form that may be kept, and is called only for a possible result.
   */
  visit(maxTimestampMs: number, copy: () => Batch): boolean {
    const { timestampMs, nowMs } = this.#query;
    if (maxTimestampMs < timestampMs) {
      this.passOlder();
      return false;
    }
    if (maxTimestampMs > nowMs && timestampMs <= nowMs) {
      this.#ahead ??= copy();
      return false;
    }
    this.#found = this.#ahead ?? copy();
    return true;
  }

  /** Notes that one or more batches older than the searched timestamp came next in the log. */
  passOlder(): void {
    this.#ahead = undefined;
  }
}
