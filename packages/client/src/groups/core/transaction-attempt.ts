/** Bounds the memory that functions take which never return. */
const ACTIVE_MAX = 1_000;

/**
 * One call of a transaction's function. Batches use it to learn which transaction reads them, so
 * that a repeat after a failure gets the same records. The state is shared by the whole process,
 * because a consumer and a producer may belong to different clients.
 *
 * `AsyncLocalStorage` could tell the reader exactly, but before Node 24 it slows every promise of
 * the process.
 */
export class TransactionAttempt {
  static #startedCount = 0;
  static #current: TransactionAttempt | undefined;
  static readonly #active = new Set<TransactionAttempt>();

  /** Counts the attempts of the process, from 1. */
  readonly number = ++TransactionAttempt.#startedCount;
  /** Identifies the producer. */
  readonly producer: object;
  /** Whether the transaction was aborted, or has ended with an unknown outcome. */
  hasFailed = false;

  constructor(producer: object) {
    this.producer = producer;
  }

  static get startedCount(): number {
    return TransactionAttempt.#startedCount;
  }

  /** The attempt whose function is on the call stack and has not reached its first `await`. */
  static get current(): TransactionAttempt | undefined {
    return TransactionAttempt.#current;
  }

  /** The attempts after number `number` whose functions have not finished. */
  static activeAfter(number: number): readonly TransactionAttempt[] {
    return [...TransactionAttempt.#active].filter((each) => each.number > number);
  }

  /** Calls the transaction's function. The attempt is active until `onReturned`. */
  call<T>(work: () => T): T {
    const active = TransactionAttempt.#active;
    const [oldest] = active;
    if (oldest !== undefined && active.size >= ACTIVE_MAX) active.delete(oldest);
    active.add(this);
    const outer = TransactionAttempt.#current;
    TransactionAttempt.#current = this;
    try {
      return work();
    } finally {
      TransactionAttempt.#current = outer;
    }
  }

  /** The function has finished, which may be long after its transaction has timed out. */
  onReturned(): void {
    TransactionAttempt.#active.delete(this);
  }
}
