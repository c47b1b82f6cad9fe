/** Bounds the memory that functions take which never return. */
const ACTIVE_MAX = 1_000;

/**
 * One call of a transaction's function. Batches use it to learn which transaction reads them, so
 * that a repeat after a failure gets the same records. The state is shared by the whole process,
 * because a consumer and a producer may belong to different clients.
 */
export class TransactionAttempt {
  static #startedCount = 0;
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

  /** The attempts after number `number` whose functions have not finished. */
  static activeAfter(number: number): readonly TransactionAttempt[] {
    return [...TransactionAttempt.#active].filter((each) => each.number > number);
  }

  /** The function begins. The attempt is active until `onReturned`. */
  onCalled(): void {
    const active = TransactionAttempt.#active;
    const [oldest] = active;
    if (oldest !== undefined && active.size >= ACTIVE_MAX) active.delete(oldest);
    active.add(this);
  }

  /** The function has finished, which may be long after its transaction has timed out. */
  onReturned(): void {
    TransactionAttempt.#active.delete(this);
  }
}
