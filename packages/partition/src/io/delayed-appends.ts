import { type Clock, CodedError } from "@stratalog/base";
import type { Deadline, Deadlines } from "./deadlines.ts";

/** A produce call that waits out backpressure instead of failing at once. */
export interface DelayedAppend {
  /** Proposes the batch with the time that is left. Throws THROTTLED under backpressure. */
  attempt(leftMs: number): void;
  refuse(error: unknown): void;
}

/** Polling interval: this partition gets no event when the disk or other partitions catch up. */
const RETRY_MS = 10;

/**
 * Queues the throttled produce calls of one partition and retries them in order of arrival, until
 * their timeouts. The queue needs no limit, because the broker limits its unanswered batches.
 */
export class DelayedAppends {
  readonly #clock: Clock;
  readonly #deadlines: Deadlines;
  /** Each call with the time at which it is refused. */
  readonly #waiting = new Map<DelayedAppend, number>();
  #retry: Deadline | undefined;

  constructor(clock: Clock, deadlines: Deadlines) {
    this.#clock = clock;
    this.#deadlines = deadlines;
  }

  /** Attempts the call synchronously unless others wait. */
  enter(call: DelayedAppend, timeoutMs: number): void {
    this.#waiting.set(call, this.#clock.monotonicMs() + timeoutMs);
    if (this.#waiting.size === 1) this.#advance();
  }

  /** Retries the waiting calls: a commit has freed capacity, or leadership has ended. */
  wake(): void {
    // Deferred, because the caller is still changing the replica's state, which a proposal reads.
    if (this.#waiting.size > 0) void Promise.resolve().then(() => this.#advance());
  }

  #advance(): void {
    if (this.#retry !== undefined) this.#deadlines.remove(this.#retry);
    this.#retry = undefined;
    for (const [call, dueMs] of this.#waiting) {
      const leftMs = Math.max(0, Math.ceil(dueMs - this.#clock.monotonicMs()));
      try {
        call.attempt(leftMs);
      } catch (error) {
        if (leftMs > 0 && CodedError.is(error) && error.code === "THROTTLED") {
          this.#retry = this.#deadlines.add(RETRY_MS, () => this.#advance());
          return;
        }
        call.refuse(error);
      }
      this.#waiting.delete(call);
    }
  }
}
