import { type Clock, CodedError } from "@stratalog/base";
import type { Deadline, Deadlines } from "./deadlines.ts";

/** A produce call that may wait for room. */
export interface DelayedAppend {
  /** Proposes the batch with the time that is left. Throws THROTTLED while there is no room. */
  attempt(leftMs: number): void;
  refuse(error: unknown): void;
}

/** Room that other partitions or the disk make is announced by no event of this one. */
const RETRY_MS = 10;

/**
 * Produce calls that wait for room, in the order of their arrival. The broker's budget of unanswered
 * batches bounds them. Created by `Appender`.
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

  /** There may be room, or no reason to wait any more. */
  wake(): void {
    // The caller is in the middle of a change of the replica, which a proposal must not see.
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
