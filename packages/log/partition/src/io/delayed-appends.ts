import type { Clock, CodedError } from "@stratalog/base";
import type { Deadline, Deadlines } from "./deadlines.ts";

/** A produce call that waits out backpressure instead of failing at once. */
export interface DelayedAppend {
  /** Proposes or refuses the batch with the time that is left, or returns why there is no room. */
  attempt(leftMs: number): CodedError | undefined;
  refuse(error: CodedError): void;
}

/** Polling interval: this partition gets no event when the disk or other partitions catch up. */
const RETRY_MS = 10;
/** The interval while a commit is due, which wakes the calls. It only has to notice a stall. */
const STALL_CHECK_MS = 100;

/**
 * Queues the throttled produce calls of one partition and retries them in order of arrival, until
 * their timeouts. The queue needs no limit, because the broker limits its unanswered batches.
 */
export class DelayedAppends {
  readonly #clock: Clock;
  readonly #deadlines: Deadlines;
  readonly #expectsCommit: () => boolean;
  readonly #waiting = new Map<DelayedAppend, Deadline>();
  /** Why the first call waits. Undefined when none does. */
  #obstacle: CodedError | undefined;
  #retry: Deadline | undefined;
  #isWaking = false;

  constructor(clock: Clock, deadlines: Deadlines, expectsCommit: () => boolean) {
    this.#clock = clock;
    this.#deadlines = deadlines;
    this.#expectsCommit = expectsCommit;
  }

  /** Attempts the call synchronously unless others wait. */
  enter(call: DelayedAppend, timeoutMs: number): void {
    const obstacle = this.#obstacle ?? call.attempt(timeoutMs);
    if (obstacle === undefined) return;
    const expire = (): void => {
      this.#waiting.delete(call);
      call.refuse(this.#obstacle ?? obstacle);
      this.wake();
    };
    this.#waiting.set(call, this.#deadlines.add(timeoutMs, expire));
    if (this.#obstacle === undefined) this.#retryLater(obstacle);
  }

  /** Retries the waiting calls: a commit has freed capacity, or leadership has ended. */
  wake(): void {
    if (this.#obstacle === undefined || this.#isWaking) return;
    this.#isWaking = true;
    // Deferred, because the caller is still changing the replica's state, which a proposal reads.
    void Promise.resolve().then(() => this.#advance());
  }

  #advance(): void {
    if (this.#retry !== undefined) this.#deadlines.remove(this.#retry);
    this.#retry = undefined;
    this.#isWaking = false;
    for (const [call, deadline] of this.#waiting) {
      const leftMs = Math.max(0, Math.ceil(deadline.dueMs - this.#clock.monotonicMs()));
      const obstacle = call.attempt(leftMs);
      if (obstacle !== undefined) return this.#retryLater(obstacle);
      this.#deadlines.remove(deadline);
      this.#waiting.delete(call);
    }
    this.#obstacle = undefined;
  }

  #retryLater(obstacle: CodedError): void {
    this.#obstacle = obstacle;
    const delayMs = this.#expectsCommit() ? STALL_CHECK_MS : RETRY_MS;
    this.#retry = this.#deadlines.add(delayMs, () => this.#advance());
  }
}
