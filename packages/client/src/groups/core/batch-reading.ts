import { CodedError } from "@stratalog/base";
import { TransactionAttempt } from "./transaction-attempt.ts";

interface Reader<Read> {
  next(): Read | undefined;
}

/** A batch, as far as `BatchReading` uses it. */
export interface ReadableBatch<Read> {
  /** First offset to read. */
  readonly from: number;
  /** Offset after the last record. It shrinks if the reader ends early. */
  readonly end: number;
  readonly count: number;
  readonly reader: Reader<Read>;
  /** A new reader that begins at an offset. */
  readerFrom(offset: number): Reader<Read>;
  /** False after a seek, pause or revocation of its partition. */
  isCurrent(): boolean;
}

/** One iteration over the batch, such as a `for` loop or a spread. */
interface Pass {
  readonly from: number;
  /** The number of records before `from`. */
  readonly readCount: number;
  /** The transaction in whose context the pass began, or which has claimed it since. */
  owner: TransactionAttempt | undefined;
  /**
   * The transactions whose functions were running at its start, until one claims it. The context
   * alone would lose records: a pool may run one transaction's callback in any other context.
   */
  candidates: readonly TransactionAttempt[];
}

/**
 * How far the application has read a batch. A pass over the batch continues where the last one
 * stopped, unless that one was made by a transaction that has failed: then its records are read
 * again, so that the repeat of the transaction does not commit their offsets without them.
 */
export class BatchReading<Read extends { readonly position: number }> {
  readonly from: number;
  /** Offset after the records that were read. */
  to: number;
  /** The batch's end and number of records. Both shrink when a pass ends early. */
  end: number;
  count: number;
  readonly #batch: ReadableBatch<Read>;
  /** Where the batch ends unless it ends early. */
  readonly #fullEnd: number;
  readonly #onEndedEarly: () => void;
  readonly #attemptsBefore = TransactionAttempt.startedCount;
  readonly #passes: Pass[] = [];
  #reader: Reader<Read>;
  /** Records before this offset count as delivered, so they stay readable whatever happens. */
  #keptTo = 0;
  #isKept: ((offset: number) => boolean) | undefined;
  /** The number of records before `to`. */
  #readCount = 0;

  /** `onEndedEarly` is called when a pass ends because the batch is no longer current. */
  constructor(batch: ReadableBatch<Read>, onEndedEarly: () => void) {
    this.from = batch.from;
    this.to = batch.from;
    this.end = batch.end;
    this.count = batch.count;
    this.#batch = batch;
    this.#fullEnd = batch.end;
    this.#reader = batch.reader;
    this.#onEndedEarly = onEndedEarly;
  }

  /** Where the batch ends if it is no longer current. */
  get deliveredTo(): number {
    return Math.max(this.to, this.#keptTo);
  }

  /** Keeps the records before `offset` readable, even when the batch is no longer current. */
  keepTo(offset: number): void {
    this.#keptTo = Math.max(this.#keptTo, offset);
  }

  /** Like `keepTo`, but only as long as `isKept` is true for the next offset. */
  keepWhile(isKept: (offset: number) => boolean): void {
    this.#isKept = isKept;
  }

  /**
   * Starts a pass, and returns the function that reads its records. `attemptNumber` names the
   * transaction in whose context the caller runs.
   */
  beginPass(attemptNumber: number | undefined): () => Read | undefined {
    this.#undoFailedPasses();
    if (this.#passes.at(-1)?.from === this.to) this.#passes.pop();
    const active = TransactionAttempt.activeAfter(this.#attemptsBefore);
    const owner = active.find(({ number }) => number === attemptNumber);
    const candidates = active.filter((each) => owner === undefined || !each.hasFailed);
    this.#passes.push({ from: this.to, readCount: this.#readCount, owner, candidates });
    const reader = this.#reader;
    // The function of a transaction that has timed out may still run, and must not take records
    // away from its repeat.
    return () => (reader === this.#reader ? this.next() : undefined);
  }

  /** The next record; undefined at the end, or after a seek, pause, revocation or transfer. */
  next(): Read | undefined {
    if (this.#batch.isCurrent() || this.to < this.#keptTo || this.#isKept?.(this.to) === true) {
      const record = this.#reader.next();
      if (record !== undefined) {
        this.to = record.position + 1;
        this.#readCount++;
        return record;
      }
      if (this.#batch.end === this.#fullEnd) return undefined;
    }
    this.end = this.to;
    this.count = this.#readCount;
    this.#onEndedEarly();
    return undefined;
  }

  /**
   * Notes that a transaction commits the batch's offsets, which shows that the passes during its
   * function were its own. Throws if a failed transaction may have taken records that it lacks.
   */
  claimFor(attempt: TransactionAttempt): void {
    const passes = this.#passes;
    const own = passes.filter(
      ({ owner, candidates }) => owner === attempt || candidates.includes(attempt),
    );
    const spoilt = passes.filter(
      (pass) => pass.from < this.to && isSpoilt(pass, attempt) && own.some((each) => each !== pass),
    );
    for (const pass of own) Object.assign(pass, { owner: attempt, candidates: [] });
    if (spoilt.length === 0) return;
    // The spoilt passes get their failed owners, so that the next try reads their records again.
    for (const pass of spoilt) pass.owner = earlierTry(pass, attempt) ?? pass.owner;
    throw new CodedError(
      "INVALID_TRANSACTION_STATE",
      "a transaction that failed has already read records of this batch, so this one would commit " +
        "their offsets without them: read the batch before the transaction, as in " +
        "const records = [...batch]",
    );
  }

  /** Whether `offset` passes records that the batch has kept back by ending early. */
  skipsRecords(offset: number): boolean {
    return this.end < this.#fullEnd && this.to < offset && offset <= this.#fullEnd;
  }

  /** Throws if `offset` skips records. */
  checkRead(offset: number): void {
    if (!this.skipsRecords(offset)) return;
    throw new CodedError(
      "INVALID_TRANSACTION_STATE",
      `the batch ended early at offset ${this.to}, because its partition was paused or is moving, ` +
        `so offset ${offset} would skip records: call tx.commitOffsets(consumer) without offsets, ` +
        "after reading the batch",
    );
  }

  #undoFailedPasses(): void {
    const kept = this.#passes.findLastIndex(({ owner }) => owner?.hasFailed !== true) + 1;
    const [first] = this.#passes.splice(kept);
    if (first === undefined) return;
    this.#keptTo = this.deliveredTo;
    this.to = first.from;
    this.#readCount = first.readCount;
    this.#reader = this.#batch.readerFrom(first.from);
  }
}

/** Whether a failed transaction may have made the pass. */
function isSpoilt(pass: Pass, claimant: TransactionAttempt): boolean {
  if (pass.owner === undefined) return pass.candidates.some(({ hasFailed }) => hasFailed);
  return pass.owner.hasFailed || earlierTry(pass, claimant) !== undefined;
}

/** A failed transaction of the claimant's producer that was running when the pass began. */
function earlierTry(pass: Pass, claimant: TransactionAttempt): TransactionAttempt | undefined {
  return pass.candidates.find((each) => each.hasFailed && each.producer === claimant.producer);
}
