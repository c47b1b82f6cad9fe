import type { BatchSize } from "../fetch/core/batch-size.ts";
import { BatchSource, type OwnedBatch } from "./batch-source.ts";

/** A source that remembers the error that has ended the last loop or run. */
export class WatchedSource<Key, Value> extends BatchSource<Key, Value> {
  /** Cleared by the next request. The owner of a run sets it to the run's own error. */
  failure: unknown;

  override take(
    signal: AbortSignal | undefined,
    size?: BatchSize,
  ): OwnedBatch<Key, Value> | undefined {
    this.failure = undefined;
    try {
      return super.take(signal, size);
    } catch (error) {
      this.failure = error;
      throw error;
    }
  }

  override next(
    signal: AbortSignal | undefined,
    size?: BatchSize,
  ): Promise<OwnedBatch<Key, Value> | undefined> {
    this.failure = undefined;
    const next = super.next(signal, size);
    next.catch((error: unknown) => {
      if (signal?.aborted !== true) this.failure = error;
    });
    return next;
  }
}
