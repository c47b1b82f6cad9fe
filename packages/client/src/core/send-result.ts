import type { Origin } from "./origin.ts";
import { toPublicOffset } from "./public-offset.ts";
import { ResultWithOrigin } from "./public-result.ts";

/** Where a record was stored. */
export interface SendResult {
  /** The name of the topic. */
  readonly topic: string;
  /** The partition that the record went to. */
  readonly partition: number;
  /** The record's offset in that partition. */
  readonly offset: bigint;
  /**
   * True if the topic already had a record with this message id. Nothing new was stored, and the
   * partition and offset are those of the original.
   */
  readonly duplicate?: boolean;
  /**
   * The ids of the cluster and the topic that the offset belongs to. `JSON.stringify` keeps them, but
   * a copy such as `{ ...result }` does not.
   */
  readonly origin?: string | undefined;
}

/** The result of one record. A class, because its constructor is the cheapest way to make one. */
export class StoredPlace extends ResultWithOrigin implements SendResult {
  readonly topic: string;
  readonly partition: number;
  readonly offset: bigint;

  constructor(topic: string, partition: number, offset: number, origin: Origin | undefined) {
    super(origin);
    this.topic = topic;
    this.partition = partition;
    this.offset = toPublicOffset(offset);
  }

  /** A getter, so that comparing or copying a result sees only its topic, partition and offset. */
  get duplicate(): boolean {
    return false;
  }

  /** Identifies the record as a job. */
  get address(): string {
    return `${this.partition}/${this.offset}`;
  }

  override toJSON(): object {
    return { ...super.toJSON(), address: this.address };
  }
}

/** The result of a record whose message id was known. */
export function duplicateAt(
  topic: string,
  partition: number,
  offset: number,
  origin: Origin | undefined,
): SendResult {
  const field = { value: true, enumerable: true, writable: true, configurable: true };
  return Object.defineProperty(
    new StoredPlace(topic, partition, offset, origin),
    "duplicate",
    field,
  );
}

/**
 * The base of a stream write's result. It adds where the last record was stored as getters, so that
 * comparing or copying the result sees only the write's own fields, such as its revision.
 */
class PlacedResult extends ResultWithOrigin {
  readonly #place: SendResult;

  constructor(place: SendResult) {
    super(place.origin);
    this.#place = place;
  }

  get topic(): string {
    return this.#place.topic;
  }

  get partition(): number {
    return this.#place.partition;
  }

  get offset(): bigint {
    return this.#place.offset;
  }

  /** JSON has the place, so that another process can wait for the write. */
  override toJSON(): object {
    // A proxy or a deep clone of a result has this prototype, but no private field.
    if (!(#place in this)) return super.toJSON();
    const { topic, partition, offset } = this.#place;
    const address = `${partition}/${offset}`;
    return { ...super.toJSON(), topic, partition, offset: offset.toString(), address };
  }
}

/** The result of a write to a stream, with the place and the origin of its last record. */
export function withPlace<Fields extends object>(
  fields: Fields,
  place: SendResult,
): Fields & Omit<SendResult, "duplicate"> {
  return Object.assign(new PlacedResult(place), fields);
}
