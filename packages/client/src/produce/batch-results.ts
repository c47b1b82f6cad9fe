import { CodedError } from "@stratalog/base";
import type { RecordWaiter, StoredIn } from "./core/batch-waiters.ts";
import type { Origin } from "../core/origin.ts";
import { PartialBatchError, type SendOutcome } from "./core/partial-batch-error.ts";
import { duplicateAt, type SendResult, StoredPlace } from "../core/send-result.ts";
import type { AbortableWait } from "./abortable-wait.ts";

/**
 * The waiter of all records that were sent together, with one promise for them. It holds no object
 * per record while they are in flight, because each collection of young objects would copy those.
 */
export class BatchResults implements RecordWaiter {
  /** Index of the record that is added next. */
  tag = 0;
  readonly #topic: string;
  readonly #count: number;
  readonly #isAllOrNone: boolean;
  /** Partition and offset of each record; NaN until it is stored. */
  readonly #places: Float64Array;
  readonly #done: PromiseWithResolvers<readonly SendResult[]> = Promise.withResolvers();
  /** The indexes of the records whose message ids were known. */
  readonly #duplicates: number[] = [];
  #origin: Origin | undefined;
  /** By index, for the records that were stored after the topic had been recreated. */
  #laterOrigins: Map<number, Origin | undefined> | undefined;
  #restCount: number;
  #failure: CodedError | undefined;
  /** The error of each record that has failed, by its index. */
  #failures: Map<number, CodedError> | undefined;

  /** `isAllOrNone`: the records are one batch or in a transaction, so no error lists stored ones. */
  constructor(topic: string, recordCount: number, isAllOrNone = false) {
    this.#topic = topic;
    this.#count = recordCount;
    this.#isAllOrNone = isAllOrNone;
    this.#places = new Float64Array(2 * recordCount).fill(Number.NaN);
    this.#restCount = recordCount;
  }

  /** Settles after every record: with the results in order, or with the first failure. */
  get settled(): Promise<readonly SendResult[]> {
    return this.#done.promise;
  }

  /** `settled`, unless the caller's signal ends the wait first. */
  async until(wait: AbortableWait): Promise<readonly SendResult[]> {
    try {
      return await wait.race(this.settled);
    } catch (error) {
      throw error instanceof PartialBatchError ? error : this.errorFor(CodedError.from(error));
    }
  }

  onStored(
    { partition, origin }: StoredIn,
    offset: number,
    tag: number,
    isDuplicate?: boolean,
  ): void {
    if (isDuplicate === true) this.#duplicates.push(tag);
    this.#origin ??= origin;
    if (origin !== this.#origin) (this.#laterOrigins ??= new Map()).set(tag, origin);
    this.#places[2 * tag] = partition;
    this.#places[2 * tag + 1] = offset;
    if (--this.#restCount === 0) this.#settle();
  }

  onFailed(error: CodedError, tag: number): void {
    this.#failure ??= error;
    (this.#failures ??= new Map()).set(tag, error);
    if (--this.#restCount === 0) this.#settle();
  }

  /** The records from `tag` on are never sent. `settled` rejects once the others have an outcome. */
  stop(error: CodedError): void {
    this.#failure ??= error;
    this.#restCount -= this.#count - this.tag;
    if (this.#restCount === 0) this.#settle();
  }

  /** The error for a call that ends now. Records that are still in flight count as unknown. */
  errorFor(error: CodedError): CodedError {
    const { code, message, details, cause } = error;
    const inDoubt = error.withOutcomeUnknown();
    const unsent = new CodedError(code, message, { details, cause, outcomeUnknown: false });
    const duplicates = new Set(this.#duplicates);
    const outcomes = Array.from({ length: this.#count }, (_, at): SendOutcome => {
      if (!Number.isNaN(this.#places[2 * at])) {
        return { status: "stored", result: this.#resultAt(at, duplicates.has(at)) };
      }
      const own = this.#failures?.get(at) ?? (at < this.tag ? inDoubt : unsent);
      return { status: own.outcomeUnknown ? "unknown" : "failed", error: own };
    });
    if (outcomes.every(({ status }) => status === "failed")) return error;
    return this.#isAllOrNone ? inDoubt : new PartialBatchError(error, outcomes);
  }

  #settle(): void {
    if (this.#failure !== undefined) {
      this.#done.reject(this.errorFor(this.#failure));
      return;
    }
    // An array that grows would leave its smaller copies to the garbage collector.
    // oxlint-disable-next-line unicorn/no-new-array
    const results = new Array<SendResult>(this.#count);
    for (let at = 0; at < results.length; at++) results[at] = this.#resultAt(at, false);
    for (const at of this.#duplicates) results[at] = this.#resultAt(at, true);
    this.#done.resolve(results);
  }

  #resultAt(at: number, isDuplicate: boolean): SendResult {
    const partition = (this.#places[2 * at] as number) | 0;
    const offset = this.#places[2 * at + 1] as number;
    const origin = this.#laterOrigins?.get(at) ?? this.#origin;
    return isDuplicate
      ? duplicateAt(this.#topic, partition, offset, origin)
      : new StoredPlace(this.#topic, partition, offset, origin);
  }
}
