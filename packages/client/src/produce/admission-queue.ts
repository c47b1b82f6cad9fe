import { CodedError, deferred, type Deferred } from "@stratalog/base";

/** Greatest number of waiting calls; more are refused. */
const WAITING_MAX = 100_000;

/** Puts the records of one call into batches. Returns a promise if it has to wait for that. */
export type AdmissionTask = () => void | Promise<void>;

interface Waiting {
  readonly task: AdmissionTask;
  readonly outcome: Pick<Deferred<unknown>, "reject">;
  /** Resolves the outcome, unless that is left to the task. */
  readonly onDone?: () => void;
}

/**
 * Records that cannot enter a batch yet, because their topic is unknown or the buffer is full. One
 * queue per topic keeps the order, and topics do not wait for each other.
 */
export class AdmissionQueue {
  readonly #queues = new Map<string, Waiting[]>();
  readonly #onEmpty: () => void;
  #waitingCount = 0;

  constructor(onEmpty: () => void = () => {}) {
    this.#onEmpty = onEmpty;
  }

  get isEmpty(): boolean {
    return this.#waitingCount === 0;
  }

  /** Whether earlier records of this topic wait. */
  hasWaiting(topic: string): boolean {
    return this.#queues.has(topic);
  }

  /** Throws BUFFER_FULL when too many calls wait. */
  check(): void {
    if (this.#waitingCount < WAITING_MAX) return;
    throw new CodedError(
      "BUFFER_FULL",
      `${this.#waitingCount} records are already waiting: await what enqueue and send return`,
    );
  }

  /** Runs `task` after the earlier ones of the same topic. Returns its outcome. */
  admit(topic: string, task: AdmissionTask): Promise<void> {
    const outcome = deferred<void>();
    this.add(topic, { task, outcome, onDone: () => outcome.resolve() });
    return outcome.promise;
  }

  /** The same without a promise of its own, which every young collection would have to copy. */
  add(topic: string, waiting: Waiting): void {
    this.#waitingCount++;
    const queue = this.#queues.get(topic);
    if (queue !== undefined) queue.push(waiting);
    else void this.#run(topic, waiting);
  }

  /** Resolves when every record that waits now was accepted or refused. */
  async idle(): Promise<void> {
    await Promise.all([...this.#queues.keys()].map((topic) => this.admit(topic, () => {})));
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
      for (const [index, { task, outcome, onDone }] of taken.entries()) {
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
        if (isLast) this.#queues.delete(topic);
        if (this.#waitingCount === 0) this.#onEmpty();
        if (failure === undefined) onDone?.();
        else outcome.reject(failure.error);
      }
    }
  }
}
