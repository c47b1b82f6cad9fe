import type { CodedError } from "@stratalog/base";
import type { RecordWaiter } from "../../core/batch-waiters.ts";
import { toPublicOffset } from "../../core/public-offset.ts";
import { PublicResult, publicResult } from "../../core/public-result.ts";

/** The place of a stored record. */
export interface SendResult {
  /** Name of the topic. */
  readonly topic: string;
  /** Number of the partition that it went to. */
  readonly partition: number;
  /** Its offset there, from 0. */
  readonly offset: bigint;
  /** True when its message id was known. Nothing was stored, and the place is that of the first. */
  readonly duplicate?: boolean;
}

/** The result of one record. A class, because its constructor is the cheapest way to make one. */
export class StoredPlace extends PublicResult implements SendResult {
  readonly topic: string;
  readonly partition: number;
  readonly offset: bigint;

  constructor(topic: string, partition: number, offset: number) {
    super();
    this.topic = topic;
    this.partition = partition;
    this.offset = toPublicOffset(offset);
  }

  /** No field, so that the result of a plain record keeps its three. */
  get duplicate(): boolean {
    return false;
  }
}

/** The result of a record whose message id was known. */
export function duplicateAt(topic: string, partition: number, offset: number): SendResult {
  return publicResult({ topic, partition, offset: toPublicOffset(offset), duplicate: true });
}

/** Settles the promise of one record. */
export class SendWaiter implements RecordWaiter {
  readonly #topic: string;
  readonly #resolve: (result: SendResult) => void;
  readonly #reject: (error: unknown) => void;

  constructor(
    topic: string,
    resolve: (result: SendResult) => void,
    reject: (error: unknown) => void,
  ) {
    this.#topic = topic;
    this.#resolve = resolve;
    this.#reject = reject;
  }

  onStored(partition: number, offset: number, _tag: number, isDuplicate?: boolean): void {
    if (isDuplicate === true) this.#resolve(duplicateAt(this.#topic, partition, offset));
    else this.#resolve(new StoredPlace(this.#topic, partition, offset));
  }

  onFailed(error: CodedError): void {
    this.#reject(error);
  }
}
