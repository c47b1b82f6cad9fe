import { assert } from "./assert.ts";

/**
 * A limit of bytes that many holders share. `take` always succeeds, because the size is known only
 * when the bytes are in memory. Callers check `isExhausted` before they read more, and wait for
 * `onRoom`. So the limit is exceeded by at most one message per source. Invariant: 0 ≤ usedBytes.
 */
export class ByteBudget {
  readonly limitBytes: number;
  #usedBytes = 0;
  readonly #waiters = new Set<() => void>();

  constructor(limitBytes: number) {
    assert(limitBytes > 0, () => `budget of ${limitBytes} bytes`);
    this.limitBytes = limitBytes;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  get isExhausted(): boolean {
    return this.#usedBytes >= this.limitBytes;
  }

  take(bytes: number): void {
    this.#usedBytes += bytes;
  }

  /**
   * Returns bytes to the budget. Calls the waiting callbacks in order while the budget is not
   * exhausted.
   */
  release(bytes: number): void {
    this.#usedBytes -= bytes;
    assert(this.#usedBytes >= 0, "more bytes released than taken");
    for (const waiter of this.#waiters) {
      if (this.isExhausted) return;
      this.#waiters.delete(waiter);
      waiter();
    }
  }

  /**
   * Calls back once, from within a later `release` that leaves the budget below its limit. Returns
   * a function that unsubscribes.
   */
  onRoom(callback: () => void): () => void {
    this.#waiters.add(callback);
    return () => {
      this.#waiters.delete(callback);
    };
  }
}
