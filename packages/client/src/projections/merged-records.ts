import type { CodedError } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import { BatchQueue } from "../fetch/batch-queue.ts";
import { BUFFER_BYTES_DEFAULT } from "../fetch/buffer-bytes.ts";
import { AS_STORED } from "../fetch/core/batch-size.ts";
import type { Feed } from "../fetch/feed.ts";
import type { Scope } from "../runtime/scope.ts";
import type { ProjectOptions } from "./project-options.ts";

/** Whole stored batches in time order, for one transaction. */
export interface MergedBatch<Key, Value> {
  readonly records: readonly ConsumedRecord<Key, Value>[];
  /** The offset after them, for each feed that they move. */
  readonly ends: ReadonlyMap<Feed | undefined, number>;
  /** Makes the next batch begin after this one. */
  pass(): void;
}

/** Keeps the next records of a merge until they are applied, so that a retry can take fewer. */
export class MergedRecords<Key, Value> {
  readonly queue: BatchQueue<Key, Value>;
  /** The feeds whose next offset the broker has refused. */
  readonly refusals = new Map<Feed, CodedError>();
  readonly #records: ConsumedRecord<Key, Value>[] = [];
  readonly #stored: { readonly feed: Feed; readonly end: number; readonly count: number }[] = [];

  constructor(cluster: Cluster, scope: Scope, options: ProjectOptions<unknown, Key, Value>) {
    const { key, value, bufferBytes = BUFFER_BYTES_DEFAULT } = options;
    this.queue = new BatchQueue({
      cluster,
      scope,
      bufferBytes,
      order: "time",
      serdes: { key, value },
      isUncommitted: false,
      endOf: () => Infinity,
      onData: () => {},
      onOutOfRange: (feed, error) => {
        this.refusals.set(feed, error);
        this.queue.wake();
      },
    });
  }

  /** The first stored batches that have `max` records together, or those that are ready. */
  peek(max: number): MergedBatch<Key, Value> {
    const [records, stored] = [this.#records, this.#stored];
    for (let batch; records.length < max && (batch = this.queue.take(AS_STORED)) !== undefined; ) {
      const { length } = records;
      for (let record; (record = batch.reader.next()) !== undefined; ) records.push(record);
      batch.release();
      stored.push({ feed: batch.feed, end: batch.end, count: records.length - length });
    }
    const ends = new Map<Feed, number>();
    let [recordCount, storedCount] = [0, 0];
    for (const { feed, end, count } of stored) {
      if (recordCount >= max) break;
      ends.set(feed, end);
      recordCount += count;
      storedCount++;
    }
    const pass = (): void => {
      records.splice(0, recordCount);
      stored.splice(0, storedCount);
    };
    return { records: records.slice(0, recordCount), ends, pass };
  }
}
