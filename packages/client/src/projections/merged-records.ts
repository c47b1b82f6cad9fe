import type { CodedError } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import { BatchQueue } from "../fetch/batch-queue.ts";
import { BUFFER_BYTES_DEFAULT } from "../fetch/buffer-bytes.ts";
import { AS_STORED } from "../fetch/core/batch-size.ts";
import type { Feed } from "../fetch/feed.ts";
import type { Scope } from "../runtime/scope.ts";
import type { PositionKey } from "./offset-store.ts";
import type { ProjectOptions } from "./project-options.ts";
import { startAfter } from "./projection-errors.ts";
import { warnOfMissedTombstones } from "./projection-warnings.ts";

/** A partition, with the offset that the store had last. */
interface Source {
  readonly key: PositionKey;
  readonly stored: number;
}

/** Whole stored batches in time order, for one transaction. */
export interface MergedBatch<Key, Value> {
  readonly records: readonly ConsumedRecord<Key, Value>[];
  /** The offset after them, for each feed that they move. */
  readonly ends: ReadonlyMap<Feed | undefined, number>;
  /** Whether there is nothing to apply, and no refused offset to compare with the store. */
  readonly isEmpty: boolean;
  /** Goes on after this batch, once it is applied. Throws if the next records were deleted. */
  pass(): void;
}

/** Keeps the next records of a merge until they are applied, so that a retry can take fewer. */
export class MergedRecords<Key, Value> {
  readonly queue: BatchQueue<Key, Value>;
  /** The feeds whose next offset the broker has refused. */
  readonly #refusals = new Map<Feed, CodedError>();
  readonly #feeds: { readonly feed: Feed; readonly source: Source; readonly start: number }[] = [];
  readonly #cluster: Cluster;
  readonly #options: ProjectOptions<unknown, Key, Value>;
  readonly #records: ConsumedRecord<Key, Value>[] = [];
  readonly #stored: { readonly feed: Feed; readonly end: number; readonly count: number }[] = [];

  constructor(cluster: Cluster, scope: Scope, options: ProjectOptions<unknown, Key, Value>) {
    const { key, value, bufferBytes = BUFFER_BYTES_DEFAULT } = options;
    this.#cluster = cluster;
    this.#options = options;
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
        this.#refusals.set(feed, error);
        this.queue.wake();
      },
    });
  }

  /** Begins to read a partition. Among equal times, the one that was added first comes first. */
  add(source: Source): Feed {
    const feed = this.queue.add(source.key.topic, source.key.partition, source.stored);
    this.#feeds.push({ feed, source, start: source.stored });
    return feed;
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
    const refused = this.#feeds.filter(
      ({ feed }) => ends.size === 0 && feed.state === "stopped" && feed.inbox.isEmpty,
    );
    const pass = (): void => {
      records.splice(0, recordCount);
      stored.splice(0, storedCount);
      const { group, from } = this.#options;
      for (const { feed, source } of refused) {
        const error = this.#refusals.get(feed) as CodedError;
        this.queue.fetcher.skip(feed, startAfter(error, source.key, source.stored, from));
      }
      for (const { feed, start } of this.#feeds)
        warnOfMissedTombstones(this.#cluster.environment.logger, group, feed, start);
    };
    const isEmpty = ends.size === 0 && refused.length === 0;
    return { records: records.slice(0, recordCount), ends, isEmpty, pass };
  }
}
