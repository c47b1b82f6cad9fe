import { CodedError } from "@stratalog/base";
import { onAbort } from "../runtime/abort-watch.ts";
import { abortedError } from "../runtime/scope.ts";

/** Greatest number of waiting calls; more are refused. */
const WAITING_MAX = 100_000;

/** Puts the records of one call into batches. Returns a promise if it has to wait for that. */
export type AdmissionTask = () => void | Promise<void>;

interface Waiting {
  readonly task: AdmissionTask;
  readonly outcome: Pick<PromiseWithResolvers<unknown>, "reject">;
  /** Resolves the outcome, unless that is left to the task. */
  readonly onDone?: () => void;
  /** Stops watching the caller's signal. */
  forget?: () => void;
}

/**
 * Records that cannot enter a batch yet, because their topic is unknown or the buffer is full. One
 * queue per topic keeps the order, and topics do not wait for each other.
 */
export class AdmissionQueue {
  readonly #queues = new Map<string, Set<Waiting>>();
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
  admit(topic: string, task: AdmissionTask, signal?: AbortSignal): Promise<void> {
    const outcome = Promise.withResolvers<void>();
    this.add(topic, { task, outcome, onDone: () => outcome.resolve() }, signal);
    return outcome.promise;
  }

  /**
   * The same without a promise of its own, which every young collection would have to copy. A call
   * whose signal aborts leaves the queue at once, so that its records can be freed.
   */
  add(topic: string, waiting: Waiting, signal?: AbortSignal): void {
    this.#waitingCount++;
    const queue = this.#queues.get(topic) ?? this.#open(topic);
    queue.add(waiting);
    if (signal !== undefined) this.#removeOnAbort(queue, waiting, signal);
  }

  /** Resolves when every record that waits now was accepted or refused. */
  async idle(): Promise<void> {
    await Promise.all([...this.#queues.keys()].map((topic) => this.admit(topic, () => {})));
  }

  #open(topic: string): Set<Waiting> {
    const queue = new Set<Waiting>();
    this.#queues.set(topic, queue);
    void this.#run(topic, queue);
    return queue;
  }

  #removeOnAbort(queue: Set<Waiting>, waiting: Waiting, signal: AbortSignal): void {
    waiting.forget = onAbort(signal, () => {
      queue.delete(waiting);
      if (--this.#waitingCount === 0) this.#onEmpty();
      waiting.outcome.reject(abortedError(signal));
    });
  }

  /** Runs the tasks of a queue, including those that arrive meanwhile; never rejects. */
  async #run(topic: string, queue: Set<Waiting>): Promise<void> {
    // No task runs inside the call that admits it.
    await Promise.resolve();
    if (queue.size === 0) this.#queues.delete(topic);
    for (const waiting of queue) {
      const { task, outcome, onDone } = waiting;
      queue.delete(waiting);
      // A running task watches the signal itself.
      waiting.forget?.();
      let failure: { readonly error: unknown } | undefined;
      try {
        const waited = task();
        if (waited !== undefined) await waited;
      } catch (error) {
        failure = { error };
      }
      // The queue is removed before its last call settles, so that the caller's next record need
      // not wait.
      if (queue.size === 0) this.#queues.delete(topic);
      if (--this.#waitingCount === 0) this.#onEmpty();
      if (failure === undefined) onDone?.();
      else outcome.reject(failure.error);
    }
  }
}
