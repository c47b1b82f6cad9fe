import { type CodedError, isError } from "@stratalog/base";
import type { RecordWaiter, StoredIn } from "./core/batch-waiters.ts";
import type { Origin } from "../core/origin.ts";
import { duplicateAt, type SendResult, StoredPlace } from "../core/send-result.ts";

/**
 * The promises of a batch's single sends. All derive from one promise, with one shared function:
 * reactions run in the order of their `then`, so its nth call answers the nth record. A promise
 * with resolvers of its own keeps three times as much memory alive while the batch is in flight.
 *
 * The records of a batch that was split are therefore answered together, after its last part.
 */
export class BatchSends implements RecordWaiter {
  /** Number of the record that is added next. */
  tag = 0;
  readonly #topic: string;
  readonly #settled = Promise.withResolvers<void>();
  #partition = -1;
  #origin: Origin | undefined;
  #offsets: Float64Array | undefined;
  /** Failures, duplicates, and records of another origin or partition than the first, by tag. */
  #others: Map<number, CodedError | SendResult> | undefined;
  #settledCount = 0;
  #answeredCount = 0;

  constructor(topic: string) {
    this.#topic = topic;
  }

  /** The promise of the record that was added last. Each record needs this call or `forward`. */
  promise(): Promise<SendResult> {
    this.tag++;
    return this.#settled.promise.then(this.#answer);
  }

  /** For a record that has its promise already. One that adopted `promise()` would settle late. */
  forward(result: PromiseWithResolvers<SendResult>): void {
    this.tag++;
    void this.#settled.promise.then(() => {
      try {
        result.resolve(this.#answer());
      } catch (error) {
        result.reject(error);
      }
    });
  }

  onStored(
    { partition, origin }: StoredIn,
    offset: number,
    tag: number,
    isDuplicate?: boolean,
  ): void {
    this.#origin ??= origin;
    if (this.#partition < 0) this.#partition = partition;
    if (isDuplicate === true) this.#note(tag, duplicateAt(this.#topic, partition, offset, origin));
    else if (origin === this.#origin && partition === this.#partition) {
      (this.#offsets ??= new Float64Array(this.tag))[tag] = offset;
    } else this.#note(tag, new StoredPlace(this.#topic, partition, offset, origin));
    if (++this.#settledCount === this.tag) this.#settled.resolve();
  }

  onFailed(error: CodedError, tag: number): void {
    this.#note(tag, error);
    if (++this.#settledCount === this.tag) this.#settled.resolve();
  }

  #note(tag: number, outcome: CodedError | SendResult): void {
    (this.#others ??= new Map()).set(tag, outcome);
  }

  readonly #answer = (): SendResult => {
    const tag = this.#answeredCount++;
    const other = this.#others?.get(tag);
    if (isError(other)) throw other;
    const offset = this.#offsets?.[tag] as number;
    return other ?? new StoredPlace(this.#topic, this.#partition, offset, this.#origin);
  };
}
