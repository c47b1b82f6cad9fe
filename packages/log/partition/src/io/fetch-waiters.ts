import { CodedError } from "@stratalog/base";
import type { Deadlines } from "./deadlines.ts";

/** Why a waiting fetch reads again. */
export type WakeReason = "available" | "deadline";

interface Waiter {
  readonly targetBytes: number;
  wake(): void;
}

/**
 * Fetches that wait for records. Each waits until the partition's running total of committed bytes
 * reaches its target, or until its deadline.
 */
export class FetchWaiters {
  readonly #deadlines: Deadlines;
  readonly #countMax: number;
  readonly #waiters = new Set<Waiter>();

  constructor(deadlines: Deadlines, countMax: number) {
    this.#deadlines = deadlines;
    this.#countMax = countMax;
  }

  get count(): number {
    return this.#waiters.size;
  }

  /**
   * Resolves when `targetBytes` are committed in total, when all waiters are woken, or after
   * `waitMs`; rejects when aborted.
   */
  wait(options: {
    readonly targetBytes: number;
    readonly waitMs: number;
    readonly signal: AbortSignal | undefined;
  }): Promise<WakeReason> {
    const { targetBytes, waitMs, signal } = options;
    if (signal?.aborted === true) return Promise.reject(aborted(signal));
    if (this.#waiters.size >= this.#countMax) {
      const message = `${this.#countMax} fetches wait for this partition already`;
      return Promise.reject(new CodedError("THROTTLED", message));
    }
    return new Promise((resolve, reject) => {
      const leave = (): void => {
        this.#waiters.delete(waiter);
        this.#deadlines.remove(deadline);
        signal?.removeEventListener("abort", onAbort);
      };
      const onAbort = (): void => {
        leave();
        reject(aborted(signal));
      };
      const wake = (): void => {
        leave();
        resolve("available");
      };
      const waiter: Waiter = { targetBytes, wake };
      const deadline = this.#deadlines.add(waitMs, () => {
        leave();
        resolve("deadline");
      });
      this.#waiters.add(waiter);
      signal?.addEventListener("abort", onAbort, { once: true });
    });
  }

  /** Wakes the fetches whose target is reached. */
  wakeThrough(committedBytes: number): void {
    for (const waiter of this.#waiters) {
      if (waiter.targetBytes <= committedBytes) waiter.wake();
    }
  }

  /** Wakes all fetches, because this replica will not commit more records for them. */
  wakeAll(): void {
    for (const waiter of this.#waiters) waiter.wake();
  }
}

function aborted(signal: AbortSignal | undefined): CodedError {
  return new CodedError("ABORTED", "the fetch was aborted", { cause: signal?.reason });
}
