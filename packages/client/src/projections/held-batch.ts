import type { ConsumedRecord } from "../core/consumed-record.ts";
import type { Feed } from "../fetch/feed.ts";
import type { FeedBatch } from "../fetch/feed-batch.ts";

/** A batch from its fetch until it is applied. It keeps the fetched bytes, and no record objects. */
export class HeldBatch<Key, Value> {
  readonly #batch: FeedBatch<Key, Value>;
  #wasRead = false;

  constructor(batch: FeedBatch<Key, Value>) {
    this.#batch = batch;
  }

  get feed(): Feed {
    return this.#batch.feed;
  }

  get from(): number {
    return this.#batch.from;
  }

  get end(): number {
    return this.#batch.end;
  }

  /** Appends its records to a list. The first call lets the broker send more. */
  readInto(records: ConsumedRecord<Key, Value>[]): void {
    const batch = this.#batch;
    const reader = this.#wasRead ? batch.readerFrom(batch.from) : batch.reader;
    for (let record; (record = reader.next()) !== undefined;) records.push(record);
    if (!this.#wasRead) batch.release();
    this.#wasRead = true;
  }
}
