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
  /** The number of the attempt whose function has started this one. */
  #outerNumber: number | undefined;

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

  /**
   * Whether attempt `number`, or one that has started it, belongs to this producer and has failed
   * while its function is still running.
   */
  static isInFailed(number: number | undefined, producer: object): boolean {
    if (number === undefined) return false;
    const attempt = TransactionAttempt.#active.values().find((each) => each.number === number);
    if (attempt === undefined) return false;
    if (attempt.producer === producer && attempt.hasFailed) return true;
    return TransactionAttempt.isInFailed(attempt.#outerNumber, producer);
  }

  /** The function begins. The attempt is active until `onReturned`. */
  onCalled(outerNumber?: number): void {
    this.#outerNumber = outerNumber;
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
