import type { CodedError } from "@stratalog/base";
import type { RecordWaiter } from "../../core/batch-waiters.ts";
import { toPublicOffset } from "../../core/public-offset.ts";
import { PublicResult } from "../../core/public-result.ts";

/** The place of a stored record. */
export interface SendResult {
  /** Name of the topic. */
  readonly topic: string;
  /** Number of the partition that it went to. */
  readonly partition: number;
  /** Its offset there, from 0. */
  readonly offset: bigint;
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

  onStored(partition: number, offset: number): void {
    this.#resolve(new StoredPlace(this.#topic, partition, offset));
  }

  onFailed(error: CodedError): void {
    this.#reject(error);
  }
}
