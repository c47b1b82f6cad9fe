import { type CodedError, type Deferred, deferred } from "@stratalog/base";
import type { RecordWaiter } from "../../core/batch-waiters.ts";
import { duplicateAt, type SendResult, StoredPlace } from "../../core/send-result.ts";

/**
 * The waiter of all records that were sent together, with one promise for them. It holds no object
 * per record while they are in flight, because each collection of young objects would copy those.
 */
export class BatchResults implements RecordWaiter {
  /** Index of the record that is added next. */
  tag = 0;
  readonly #topic: string;
  /** Partition and offset of each record. */
  readonly #places: Float64Array;
  readonly #done: Deferred<readonly SendResult[]> = deferred();
  /** The indexes of the records whose message ids were known. */
  readonly #duplicates: number[] = [];
  #restCount: number;
  #failure: CodedError | undefined;
  /** Whether a record is or may be stored. */
  #hasEffect = false;

  constructor(topic: string, recordCount: number) {
    this.#topic = topic;
    this.#places = new Float64Array(2 * recordCount);
    this.#restCount = recordCount;
  }

  /** Settles after every record: with the results in order, or with the first failure. */
  get settled(): Promise<readonly SendResult[]> {
    return this.#done.promise;
  }

  onStored(partition: number, offset: number, tag: number, isDuplicate?: boolean): void {
    if (isDuplicate === true) this.#duplicates.push(tag);
    this.#places[2 * tag] = partition;
    this.#places[2 * tag + 1] = offset;
    this.#hasEffect = true;
    if (--this.#restCount === 0) this.#settle();
  }

  onFailed(error: CodedError): void {
    this.#failure ??= error;
    this.#hasEffect ||= error.outcomeUnknown;
    if (--this.#restCount === 0) this.#settle();
  }

  #settle(): void {
    if (this.#failure !== undefined) {
      this.#done.reject(this.#hasEffect ? this.#failure.withOutcomeUnknown() : this.#failure);
      return;
    }
    const places = this.#places;
    // An array that grows would leave its smaller copies to the garbage collector.
    // oxlint-disable-next-line unicorn/no-new-array
    const results = new Array<SendResult>(places.length / 2);
    for (let at = 0; at < results.length; at++) {
      const partition = (places[2 * at] as number) | 0;
      results[at] = new StoredPlace(this.#topic, partition, places[2 * at + 1] as number);
    }
    for (const at of this.#duplicates) {
      results[at] = duplicateAt(
        this.#topic,
        places[2 * at] as number,
        places[2 * at + 1] as number,
      );
    }
    this.#done.resolve(results);
  }
}
