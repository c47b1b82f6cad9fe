import type { CodedError } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import { BatchQueue } from "../fetch/batch-queue.ts";
import { BUFFER_BYTES_DEFAULT } from "../fetch/buffer-bytes.ts";
import { AS_STORED } from "../fetch/core/batch-size.ts";
import type { Feed } from "../fetch/feed.ts";
import type { Scope } from "../runtime/scope.ts";
import { HeldBatch } from "./held-batch.ts";
import type { OrderedPartition } from "./ordered-partitions.ts";
import type { ProjectOptions } from "./project-options.ts";
import { startAfter } from "./projection-errors.ts";

/** Whole stored batches in time order, for one transaction. */
export interface MergedBatch<Key, Value> {
  readonly records: readonly ConsumedRecord<Key, Value>[];
  /** The offset after them, for each partition that they move. */
  readonly ends: ReadonlyMap<OrderedPartition, number>;
  /** How many stored batches they are. A gap without records counts as one. */
  readonly storedCount: number;
}

/** Reads all partitions in time order. It keeps records until they are applied, for the retries. */
export class MergedRecords<Key, Value> {
  readonly queue: BatchQueue<Key, Value>;
  readonly #options: ProjectOptions<unknown, Key, Value>;
  readonly #partitions = new Map<Feed, OrderedPartition>();
  /** The feeds that have stopped, because the broker has refused their next offset. */
  readonly #refusals = new Map<Feed, CodedError>();
  /** The stored batches that have left the merge and are not applied yet, in order. */
  readonly #pending: HeldBatch<Key, Value>[] = [];

  /** Begins to read at the stored offsets, until `scope` closes. */
  constructor(
    cluster: Cluster,
    scope: Scope,
    options: ProjectOptions<unknown, Key, Value>,
    partitions: readonly OrderedPartition[],
  ) {
    const { topics, key, value, bufferBytes = BUFFER_BYTES_DEFAULT } = options;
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
    // Among stored batches with equal times, the merge prefers the feed that was added first.
    const rankOf = (partition: OrderedPartition): number => topics.indexOf(partition.key.topic);
    for (const partition of partitions.toSorted((a, b) => rankOf(a) - rankOf(b))) {
      const feed = this.queue.add(partition.key.topic, partition.key.partition, partition.stored);
      this.#partitions.set(feed, partition);
      partition.feed = feed;
    }
  }

  /**
   * The first stored batches that have `max` records together, or those that are ready. They stay
   * the first until `onApplied`.
   */
  next(max: number): MergedBatch<Key, Value> | undefined {
    const records: ConsumedRecord<Key, Value>[] = [];
    const ends = new Map<OrderedPartition, number>();
    let storedCount = 0;
    while (records.length < max) {
      const stored = this.#pending[storedCount] ?? this.#takeFromMerge();
      if (stored === undefined) break;
      stored.readInto(records);
      ends.set(this.#partitionOf(stored.feed), stored.end);
      storedCount++;
    }
    return storedCount === 0 ? undefined : { records, ends, storedCount };
  }

  onApplied({ storedCount }: MergedBatch<Key, Value>): void {
    this.#pending.splice(0, storedCount);
  }

  /** The refused feeds whose fetched records have all left the merge. */
  refusedFeeds(): readonly Feed[] {
    return [...this.#refusals.keys()].filter((feed) => feed.inbox.isEmpty);
  }

  /**
   * Moves a refused feed to its first remaining record, or throws if that would skip records. The
   * store must have confirmed the partition's offset since the refusal.
   */
  skipDeleted(feed: Feed): void {
    const partition = this.#partitionOf(feed);
    const refusal = this.#refusals.get(feed) as CodedError;
    partition.skippedTo = startAfter(refusal, partition.key, partition.stored, this.#options.from);
    this.#refusals.delete(feed);
    this.queue.fetcher.skip(feed, partition.skippedTo);
  }

  #takeFromMerge(): HeldBatch<Key, Value> | undefined {
    const batch = this.queue.take(AS_STORED);
    if (batch === undefined) return undefined;
    this.#partitionOf(batch.feed).lostPosition?.onBatch(batch.from);
    const held = new HeldBatch(batch);
    this.#pending.push(held);
    return held;
  }

  #partitionOf(feed: Feed): OrderedPartition {
    return this.#partitions.get(feed) as OrderedPartition;
  }
}
