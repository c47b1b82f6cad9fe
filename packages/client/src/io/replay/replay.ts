import { CodedError, type Timer } from "@stratalog/base";
import { ConsumedBatch } from "../../core/consumed-batch.ts";
import type { ConsumedRecord } from "../../core/consumed-record.ts";
import { KeyFilter } from "../../core/key-filter.ts";
import type { PartitionRange, ReplayPartition } from "../../core/replay-plan.ts";
import type { Cluster } from "../cluster.ts";
import { BatchQueue, type OpenedFeedBatch } from "../fetch/batch-queue.ts";
import { BUFFER_BYTES_DEFAULT } from "../fetch/buffer-bytes.ts";
import type { Feed } from "../fetch/feed.ts";
import { isHeldUp, withHold } from "../fetch/held-up-feeds.ts";
import { Scope } from "../scope.ts";
import { canUseIndex, type IndexedRecords, replayByIndex } from "./indexed-replay.ts";
import { ProgressMeter, type ReplayProgress } from "./replay-progress.ts";
import type { ReplayOptions } from "./replay-options.ts";
import { rangesOf, resolveBounds } from "./replay-ranges.ts";

/** How often a waiting replay checks that its topic still exists. */
const TOPIC_CHECK_MS = 500;

type IndexedSource<Key, Value> = AsyncIterator<IndexedRecords<Key, Value>, undefined>;

/** Records of one partition: fetched, or found by the key index. */
interface ReplayBatch<Key, Value>
  extends Omit<OpenedFeedBatch<Key, Value>, "feed" | "isCurrent" | "readerFrom"> {
  readonly feed: Pick<Feed, "topic" | "partition" | "highWatermark">;
}

/**
 * Reads the existing records of a topic, and then ends. Created by {@link Stratalog.replay}.
 * Iterate over it once, either directly or with `batches()`.
 *
 * The end of each partition is fixed when you ask for the first record. Records are in order within
 * a partition. The replay waits for transactions that are open before its end, and skips aborted
 * records.
 *
 * In a compacted topic, a key can be missing completely if a record after the replay's end has
 * replaced its last record. `materialize` handles that case by reading further.
 */
export class Replay<Key = Uint8Array, Value = Uint8Array>
  implements AsyncIterable<ConsumedRecord<Key, Value>>
{
  readonly #cluster: Cluster;
  readonly #options: ReplayOptions<Key, Value>;
  readonly #scope: Scope;
  /** The end offset for each feed, which is the fetcher's reading state of one partition. */
  readonly #ends = new Map<Feed, number>();
  readonly #feeds = new Map<number, Feed>();
  readonly #filter: KeyFilter | undefined;
  readonly #meter: ProgressMeter;
  readonly #bufferBytes: number;
  readonly #fixed: readonly ReplayPartition[] | undefined;
  #topicId: string | undefined;
  #source: BatchQueue<Key, Value> | IndexedSource<Key, Value> | undefined;

  /** @internal `fixed`: where it begins and ends, when the caller knows that already. */
  constructor(
    cluster: Cluster,
    options: ReplayOptions<Key, Value>,
    fixed?: readonly ReplayPartition[],
  ) {
    this.#bufferBytes = options.bufferBytes ?? BUFFER_BYTES_DEFAULT;
    this.#fixed = fixed;
    this.#cluster = cluster;
    this.#options = options;
    this.#scope = new Scope("replay", cluster.environment.timers, cluster.scope);
    this.#filter = options.keys === undefined ? undefined : new KeyFilter(options.keys);
    this.#meter = new ProgressMeter({
      clock: cluster.environment.clock,
      intervalMs: options.progressIntervalMs,
      onProgress: options.onProgress,
    });
  }

  /** The current progress. It is empty until you ask for the first record. */
  get progress(): ReplayProgress {
    return this.#meter.progress();
  }

  /** @internal Compaction may have removed tombstones below this offset before they were read. */
  missedTombstonesBelow(partition: number): number {
    return this.#feeds.get(partition)?.missedTombstonesBelow ?? 0;
  }

  /** @internal How many offsets of its range are known to be aborted. */
  get abortedCount(): number {
    return [...this.#ends.keys()].reduce((sum, feed) => sum + feed.abortedCount, 0);
  }

  /**
   * Iterates over whole batches, which is the fastest way to read. With `keys`, a batch's `count`
   * includes records that do not match, but iterating over the batch skips them.
   */
  async *batches(): AsyncGenerator<ConsumedBatch<Key, Value>, void, void> {
    try {
      for (let batch = await this.#next(); batch !== undefined; batch = await this.#next()) {
        const { feed, reader, from, end, count } = batch;
        const { topic, partition, highWatermark } = feed;
        const next = (): ConsumedRecord<Key, Value> | undefined => this.#nextOf(reader);
        yield new ConsumedBatch({ topic, partition, from, end, count, highWatermark, next });
        this.#finishBatch(batch);
      }
    } finally {
      this.#scope.close();
    }
  }

  /** Iterates over the records one by one. */
  [Symbol.asyncIterator](): AsyncIterator<ConsumedRecord<Key, Value>> {
    let current: ReplayBatch<Key, Value> | undefined;
    let isDone = false;
    const finish = (): IteratorResult<ConsumedRecord<Key, Value>> => {
      isDone = true;
      this.#scope.close();
      return { done: true, value: undefined };
    };
    const nextBatch = async (): Promise<IteratorResult<ConsumedRecord<Key, Value>>> => {
      for (;;) {
        if (current !== undefined) this.#finishBatch(current);
        current = await this.#next();
        if (current === undefined) return finish();
        const value = this.#nextOf(current.reader);
        if (value !== undefined) return { done: false, value };
      }
    };
    return {
      next: () => {
        if (isDone) return Promise.resolve({ done: true, value: undefined });
        try {
          // Checked for each record, because a batch may have thousands.
          this.#scope.check(this.#options.signal);
          const value = current === undefined ? undefined : this.#nextOf(current.reader);
          if (value !== undefined) return Promise.resolve({ done: false, value });
        } catch (error) {
          finish();
          return Promise.reject(CodedError.from(error));
        }
        return nextBatch().catch((error: unknown) => {
          finish();
          throw error;
        });
      },
      return: () => Promise.resolve(finish()),
    };
  }

  async #next(): Promise<ReplayBatch<Key, Value> | undefined> {
    const { signal } = this.#options;
    this.#scope.check(signal);
    const queue = (this.#source ??= await this.#start());
    if (!(queue instanceof BatchQueue)) return await this.#nextIndexed(queue);
    for (;;) {
      const changed = queue.changed();
      // Must be read before `take`: a batch that arrives during it would count as fetched and be
      // missed.
      const isAllFetched = [...this.#ends].every(([feed, end]) => feed.position >= end);
      this.#checkRecreated();
      const batch = await queue.take();
      if (batch !== undefined) return batch;
      if (isAllFetched) {
        this.#meter.finish();
        return undefined;
      }
      await this.#waitFor(changed);
    }
  }

  async #nextIndexed(source: IndexedSource<Key, Value>) {
    const { value } = await source.next();
    this.#checkRecreated();
    if (value !== undefined) return batchOf(value);
    this.#meter.finish();
    return undefined;
  }

  /**
   * Waits for data. A replay reads existing records, so a long silence means that no broker serves
   * them, unless an open transaction explains it.
   */
  async #waitFor(changed: Promise<void>): Promise<void> {
    const { requestTimeoutMs } = this.#cluster.options;
    const { clock } = this.#cluster.environment;
    const endMs = clock.monotonicMs() + requestTimeoutMs;
    for (let leftMs = requestTimeoutMs; leftMs > 0; leftMs = endMs - clock.monotonicMs()) {
      if (await this.#changesWithin(changed, Math.min(TOPIC_CHECK_MS, leftMs))) return;
      this.#checkDeleted();
    }
    const unfinished = [...this.#ends.keys()].filter(({ state }) => state !== "removed");
    if (unfinished.every(isHeldUp)) return;
    const { topic } = this.#options;
    throw new CodedError(
      "REQUEST_TIMED_OUT",
      `the replay of ${topic} received nothing for ${requestTimeoutMs} ms: ` +
        "are its brokers running?",
      { details: { topic } },
    );
  }

  /** A fast reader waits for each message. Aborting a `sleep` would create two errors each time. */
  async #changesWithin(changed: Promise<void>, forMs: number): Promise<boolean> {
    let timer: Timer | undefined;
    const outcome = new Promise<boolean>((resolve) => {
      timer = this.#cluster.environment.timers.after(forMs, () => resolve(false));
      void changed.then(() => resolve(true));
    });
    try {
      return await this.#scope.race(outcome, this.#options.signal);
    } catch (error) {
      throw withHold(error, this.#ends.keys());
    } finally {
      timer?.cancel();
    }
  }

  async #start(): Promise<BatchQueue<Key, Value> | IndexedSource<Key, Value>> {
    const { topic, keys, key, value, uncommitted = false, signal } = this.#options;
    const bounds = this.#fixed ?? (await resolveBounds(this.#cluster, this.#options, signal));
    const ranges = rangesOf(bounds);
    const known = this.#cluster.cache.topic(topic);
    this.#topicId = known?.topicId;
    this.#meter.begin(ranges);
    if (keys === undefined || uncommitted || !canUseIndex(known, keys.length)) {
      return this.#fetch(ranges);
    }
    const reading = { keys, serdes: { key, value }, bufferBytes: this.#bufferBytes, signal };
    return replayByIndex(this.#cluster, known, ranges, reading);
  }

  #fetch(ranges: readonly PartitionRange[]): BatchQueue<Key, Value> {
    const { key, value } = this.#options;
    const queue: BatchQueue<Key, Value> = new BatchQueue({
      cluster: this.#cluster,
      scope: this.#scope,
      bufferBytes: this.#bufferBytes,
      serdes: { key, value },
      isUncommitted: this.#options.uncommitted ?? false,
      yieldsHoles: false,
      endOf: (feed) => this.#ends.get(feed) ?? 0,
      onData: () => this.#finishFeeds(queue),
      // Retention deleted records before they were read, which a replay must report.
      onOutOfRange: (_feed, error) => queue.fail(error),
    });
    for (const { topic, partition, start, end } of ranges) {
      if (start === end) continue;
      const feed = queue.fetcher.add(topic, partition, start);
      this.#feeds.set(partition, feed);
      this.#ends.set(feed, end);
    }
    return queue;
  }

  #nextOf(reader: ReplayBatch<Key, Value>["reader"]): ConsumedRecord<Key, Value> | undefined {
    if (this.#filter === undefined) return reader.next();
    for (let record = reader.next(); record !== undefined; record = reader.next()) {
      if (this.#filter.accepts(record)) return record;
    }
    return undefined;
  }

  #finishBatch(batch: ReplayBatch<Key, Value>): void {
    batch.release();
    this.#meter.pass(batch.feed.partition, batch.end);
  }

  /** Throws when the topic was deleted and created again, because the new one has other records. */
  #checkRecreated(): void {
    if (this.#topicId === undefined) return;
    const { topic } = this.#options;
    const known = this.#cluster.cache.topic(topic)?.topicId;
    if (known === undefined || known === this.#topicId) return;
    throw new CodedError(
      "UNKNOWN_TOPIC_OR_PARTITION",
      `topic ${topic} was deleted and created again while it was replayed`,
      { details: { topic } },
    );
  }

  /**
   * Throws when the topic was deleted. Called only while waiting for data, because the batches that
   * are already fetched may be enough to finish the replay.
   */
  #checkDeleted(): void {
    this.#checkRecreated();
    const { cache } = this.#cluster;
    const { topic } = this.#options;
    // The cache keeps a topic when a broker with older metadata does not know it.
    const isGone = cache.topic(topic) === undefined;
    if (!isGone || cache.topicError(topic)?.code !== "UNKNOWN_TOPIC_OR_PARTITION") return;
    throw new CodedError(
      "UNKNOWN_TOPIC_OR_PARTITION",
      `topic ${topic} was deleted while it was replayed`,
      { details: { topic } },
    );
  }

  #finishFeeds({ fetcher }: BatchQueue<Key, Value>): void {
    for (const [feed, end] of this.#ends) {
      if (feed.position >= end && feed.state !== "removed") fetcher.finish(feed);
    }
  }
}

function batchOf<Key, Value>(found: IndexedRecords<Key, Value>): ReplayBatch<Key, Value> {
  const { range, records, end } = found;
  const rest = records.values();
  return {
    feed: { topic: range.topic, partition: range.partition, highWatermark: range.end },
    reader: { next: () => rest.next().value },
    from: records[0]?.position ?? end,
    end,
    count: records.length,
    release: () => {},
  };
}
