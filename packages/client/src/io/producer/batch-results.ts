import { type CodedError, type Deferred, deferred } from "@stratalog/base";
import type { RecordWaiter } from "../../core/produce-batch.ts";
import { type SendResult, StoredPlace } from "./send-waiter.ts";

/**
 * The results of records that were sent together, with one promise for all. A promise for each
 * record would cost as much as its encoding. Created by `Producer`.
 */
export class BatchResults {
  readonly #topic: string;
  readonly #results: SendResult[] = [];
  readonly #done: Deferred<readonly SendResult[]> = deferred();
  #restCount: number;
  #failure: CodedError | undefined;
  /** Whether a failed record may be stored. */
  #isInDoubt = false;

  constructor(topic: string, recordCount: number) {
    this.#topic = topic;
    this.#restCount = recordCount;
  }

  /** Settles after every record: with the results in order, or with the first failure. */
  get settled(): Promise<readonly SendResult[]> {
    return this.#done.promise;
  }

  /** The waiter of the record at `index`. */
  waiterOf(index: number): RecordWaiter {
    return new ResultWaiter(this, index);
  }

  store(index: number, partition: number, offset: number): void {
    this.#results[index] = new StoredPlace(this.#topic, partition, offset);
    this.#settleOne();
  }

  fail(error: CodedError): void {
    this.#failure ??= error;
    this.#isInDoubt ||= error.outcomeUnknown;
    this.#settleOne();
  }

  #settleOne(): void {
    this.#restCount--;
    if (this.#restCount > 0) return;
    // When some records are or may be stored, the error must not claim that nothing was written.
    const hasEffect = this.#isInDoubt || this.#results.length > 0;
    if (this.#failure === undefined) this.#done.resolve(this.#results);
    else this.#done.reject(hasEffect ? this.#failure.withOutcomeUnknown() : this.#failure);
  }
}

class ResultWaiter implements RecordWaiter {
  readonly #results: BatchResults;
  readonly #index: number;

  constructor(results: BatchResults, index: number) {
    this.#results = results;
    this.#index = index;
  }

  onStored(partition: number, offset: number): void {
    this.#results.store(this.#index, partition, offset);
  }

  onFailed(error: CodedError): void {
    this.#results.fail(error);
  }
}
