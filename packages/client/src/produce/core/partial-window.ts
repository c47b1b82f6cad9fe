/** Bytes of partial batches that may be on their way to one broker. */
const PARTIAL_WINDOW_BYTES = 1024 * 1024;
const QUIET_BYTES = 64 * 1024;
/** A batch costs a broker about as much as this many bytes of records do. */
const BATCH_COST_BYTES = 2 * 1024;

/**
 * Limits the partial batches (closed before they were full) on their way to one broker. Keys that
 * spread over many partitions would otherwise fill a busy broker's queue with batches of a few
 * records. Behind the window, records wait in their open batches instead, which grow. Partitions
 * take turns. Full batches pass the window by.
 */
export class PartialWindow<Queue> {
  /** The queues with a partial batch on its way, and what each counts for. */
  readonly #admitted = new Map<Queue, number>();
  readonly #waiting = new Set<Queue>();
  #usedBytes = 0;

  /** Whether so little is on its way that more batches cost the broker next to nothing. */
  get isQuiet(): boolean {
    return this.#usedBytes < QUIET_BYTES;
  }

  /** Whether a queue may close its open batch now. If not, `next` returns it later. */
  admit(queue: Queue, sizeBytes: number): boolean {
    this.release(queue);
    if (this.#usedBytes >= PARTIAL_WINDOW_BYTES) {
      this.#waiting.add(queue);
      return false;
    }
    this.#admitted.set(queue, sizeBytes + BATCH_COST_BYTES);
    this.#usedBytes += sizeBytes + BATCH_COST_BYTES;
    return true;
  }

  /** Takes the queues that have waited longest, as long as there is room. */
  *next(): Iterable<Queue> {
    for (const queue of this.#waiting) {
      if (this.#usedBytes >= PARTIAL_WINDOW_BYTES) return;
      this.#waiting.delete(queue);
      yield queue;
    }
  }

  /** A batch of the queue has an outcome. */
  release(queue: Queue): void {
    this.#usedBytes -= this.#admitted.get(queue) ?? 0;
    this.#admitted.delete(queue);
  }

  /** Stops counting the batches on their way, so that stalled partitions hold up no others. */
  reopen(): void {
    this.#admitted.clear();
    this.#usedBytes = 0;
  }
}
