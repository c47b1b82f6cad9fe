import { CodedError, deferred, type Deferred } from "@stratalog/base";

/** Greatest number of waiting calls; more are refused. */
const WAITING_MAX = 100_000;

interface Waiting {
  /** Puts the records of one call into batches. Returns a promise if it has to wait for that. */
  readonly task: () => void | Promise<void>;
  readonly outcome: Deferred<void>;
}

/**
 * Records that cannot enter a batch yet, because their topic is unknown or the buffer is full. One
 * queue per topic keeps the order, and topics do not wait for each other.
 */
export class AdmissionQueue {
  readonly #queues = new Map<string, Waiting[]>();
  /** The outcome of the newest call of each queue. */
  readonly #newest = new Map<string, Promise<void>>();
  #waitingCount = 0;

  /** Whether earlier records of this topic wait. */
  hasWaiting(topic: string): boolean {
    return this.#queues.has(topic);
  }

  /** Throws BUFFER_FULL when too many calls wait. */
  check(): void {
    if (this.#waitingCount < WAITING_MAX) return;
    throw new CodedError(
      "BUFFER_FULL",
      `${this.#waitingCount} records wait already: await what enqueue and send return`,
    );
  }

  /** Runs `task` after the earlier ones of the same topic. Returns its outcome. */
  admit(topic: string, task: Waiting["task"]): Promise<void> {
    this.#waitingCount++;
    const waiting = { task, outcome: deferred<void>() };
    this.#newest.set(topic, waiting.outcome.promise);
    const queue = this.#queues.get(topic);
    if (queue !== undefined) queue.push(waiting);
    else void this.#run(topic, waiting);
    return waiting.outcome.promise;
  }

  /** Resolves when every record that waits now was accepted or refused. */
  async idle(): Promise<void> {
    await Promise.allSettled(this.#newest.values());
  }

  /** Runs the tasks of a queue; never rejects. */
  async #run(topic: string, first: Waiting): Promise<void> {
    let queue = [first];
    this.#queues.set(topic, queue);
    // No task runs inside the call that admits it.
    await Promise.resolve();
    while (queue.length > 0) {
      // Records that arrive while the taken ones are processed collect in a new array.
      const taken = queue;
      queue = [];
      this.#queues.set(topic, queue);
      for (const [index, { task, outcome }] of taken.entries()) {
        let failure: { readonly error: unknown } | undefined;
        try {
          const waited = task();
          if (waited !== undefined) await waited;
        } catch (error) {
          failure = { error };
        }
        this.#waitingCount--;
        // The queue is removed before its last call settles, so that the caller's next record
        // need not wait.
        const isLast = index === taken.length - 1 && queue.length === 0;
        if (isLast) {
          this.#queues.delete(topic);
          this.#newest.delete(topic);
        }
        if (failure === undefined) outcome.resolve();
        else outcome.reject(failure.error);
      }
    }
  }
}
