import { toPublicOffset } from "./public-offset.ts";
import { PublicResult, publicResult } from "./public-result.ts";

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
