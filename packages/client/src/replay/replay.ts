import { CodedError } from "@stratalog/base";
import { ConsumedBatch } from "../fetch/core/consumed-batch.ts";
import { takeOptions } from "../core/options/option-check.ts";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import { KeyFilter } from "./core/key-filter.ts";
import type { Cluster } from "../connection/cluster.ts";
import {
  BATCH_OPTIONS,
  type BatchOptions,
  type BatchSize,
  batchSizeOf,
} from "../fetch/core/batch-size.ts";
import { onAbort } from "../runtime/abort-watch.ts";
import { interruptible } from "../runtime/interruptible.ts";
import type { ReplayOptions } from "./replay-options.ts";
import type { ReplayProgress } from "./replay-progress.ts";
import { extentWithin, hasTimeIn, type TopicBatch } from "./topic-batch.ts";
import { TopicReader } from "./topic-reader.ts";

/**
 * Reads the existing records of a topic, and then ends or, with `follow`, waits for new ones.
 * Created by {@link Stratalog.replay}.
 * Iterate over it once, either directly or with `batches()`.
 *
 * The end of each partition is fixed when the replay starts. Records are in order within
 * a partition, and with `orderBy: "time"` across them. The replay waits for transactions that are
 * open before its end, and skips aborted records.
 *
 * In a compacted topic, a key can be missing completely if a record after the replay's end has
 * replaced its last record. `materialize` handles that case by reading further.
 */
export class Replay<Key = Uint8Array, Value = Uint8Array, Null extends null = null>
  implements AsyncIterable<ConsumedRecord<Key, Value, Null>>
{
  readonly #reader: TopicReader<Key, Value>;
  readonly #filter: KeyFilter | undefined;
  readonly #follows: boolean;
  readonly #isByTime: boolean;
  readonly #hasOnProgress: boolean;

  /** @internal Use `Stratalog.replay`. */
  constructor(cluster: Cluster, options: ReplayOptions<Key, Value>) {
    const { keys, follow = false, to } = options;
    if (follow && to !== undefined) {
      throw new CodedError("INVALID_REQUEST", "replay: pass either follow or to, not both");
    }
    this.#reader = new TopicReader(cluster, options, {
      scope: cluster.scope,
      selectsTimes: !follow,
    });
    this.#filter = keys === undefined ? undefined : new KeyFilter(keys);
    this.#isByTime = options.orderBy === "time";
    this.#hasOnProgress = options.onProgress !== undefined;
    this.#follows = follow;
  }

  /** The progress through the records that existed at the start. It is empty before the start. */
  get progress(): ReplayProgress {
    return this.#reader.meter.progress();
  }

  /**
   * The position after the last record that you received, in all partitions. Pass it as
   * `from: { cursor }` to continue with the next record. It is safe in an HTTP header or a URL.
   * Until the replay has started, it is the cursor of `from`, or undefined.
   */
  get cursor(): string | undefined {
    return this.#reader.cursor;
  }

  /** @internal Whether the topic had erasure when the replay started. */
  get hasErasure(): boolean {
    return this.#reader.hasErasure;
  }

  /**
   * Fixes where the replay starts, and returns its cursor. Iterating does this too. Call it first
   * to get a cursor, or to learn that `from` is unusable, without waiting for a record.
   */
  start(): Promise<string> {
    return this.#reader.start();
  }

  /**
   * Iterates over batches, each with records of one partition. This is the fastest way to read.
   * Pass `max` to get batches of that size, however the records were written. In time order, a batch
   * also ends where another partition is next.
   *
   * A replay by time leaves records out, so its batches can be smaller than `max`.
   * With `keys`, a batch's `count` includes records that do not match, but iterating over the batch
   * skips them. With `whole`, the replay scans the topic instead of using its key index.
   */
  batches(options?: BatchOptions): AsyncGenerator<ConsumedBatch<Key, Value, Null>, void, void> {
    const size = batchSizeOf(takeOptions(BATCH_OPTIONS, options));
    if (this.#isByTime && size.maxWaitMs > 0) {
      const message = "batches: leave maxWaitMs out, because batches in time order do not fill";
      throw new CodedError("INVALID_REQUEST", message);
    }
    return interruptible((left) => this.#batches(size, left));
  }

  async *#batches(
    size: BatchSize,
    left: AbortSignal,
  ): AsyncGenerator<ConsumedBatch<Key, Value, Null>, void, void> {
    // A replay with an end never waits for new records, so a pending `next` still gets its batch.
    if (this.#follows) onAbort(left, () => this.#reader.scope.close());
    try {
      for (;;) {
        const batch = this.#reader.take(size) ?? (await this.#next(size));
        if (batch === undefined) return;
        const { times } = this.#reader;
        const extent = times === undefined ? batch : extentWithin(batch, times);
        if (extent === undefined) continue;
        const { feed, end, count } = batch;
        const { from } = extent;
        const { topic, partition, highWatermark } = feed;
        if (!size.isWhole) batch.lend();
        const next = (): ConsumedRecord<Key, Value> | undefined => this.#nextOf(batch);
        yield new ConsumedBatch({
          topic,
          partition,
          from,
          end,
          count,
          highWatermark,
          next,
          extent,
        });
      }
    } catch (error) {
      this.#reader.endLoop(error, { isEndless: this.#follows, wasLeft: left.aborted });
    } finally {
      this.#reader.scope.close();
    }
  }

  /** Iterates over the records one by one. */
  [Symbol.asyncIterator](): AsyncIterator<ConsumedRecord<Key, Value, Null>> {
    let current: TopicBatch<Key, Value> | undefined;
    let isDone = false;
    const meter = this.#hasOnProgress ? this.#reader.meter : undefined;
    const finish = (): IteratorResult<ConsumedRecord<Key, Value, Null>> => {
      isDone = true;
      this.#reader.scope.close();
      return { done: true, value: undefined };
    };
    const end = (error: unknown): IteratorResult<ConsumedRecord<Key, Value, Null>> => {
      // `return` may have been called during a wait, as a Node stream does when it is destroyed.
      const wasLeft = isDone;
      const last = finish();
      this.#reader.endLoop(error, { isEndless: this.#follows, wasLeft });
      return last;
    };
    const read = (): ConsumedRecord<Key, Value, Null> | undefined => {
      while (current !== undefined) {
        const record = this.#nextOf(current);
        if (record !== undefined) return record;
        current = this.#reader.take();
        current?.lend();
      }
      return undefined;
    };
    const nextBatch = async (): Promise<IteratorResult<ConsumedRecord<Key, Value, Null>>> => {
      for (;;) {
        current = await this.#next();
        if (current === undefined || isDone) return finish();
        current.lend();
        const value = read();
        if (value !== undefined) return { done: false, value };
      }
    };
    return {
      next: () => {
        if (isDone) return Promise.resolve({ done: true, value: undefined });
        try {
          // Checked for each record, because a batch may have thousands.
          this.#reader.check();
          if (meter?.isDueWithinBatch() && current !== undefined) this.#reportWithin(current);
          const value = read();
          if (value !== undefined) return Promise.resolve({ done: false, value });
        } catch (error) {
          return Promise.try(end, error);
        }
        return nextBatch().catch(end);
      },
      return: () => Promise.resolve(finish()),
    };
  }

  #reportWithin({ feed: { partition } }: TopicBatch<Key, Value>): void {
    this.#reader.meter.pass(partition, this.#reader.positions[partition] ?? 0);
  }

  #next(size?: BatchSize): Promise<TopicBatch<Key, Value> | undefined> {
    return this.#follows ? this.#reader.nextLive(size) : this.#reader.nextStored(size);
  }

  #nextOf({ feed, reader }: TopicBatch<Key, Value>): ConsumedRecord<Key, Value, Null> | undefined {
    const { times } = this.#reader;
    for (let record = reader.next(); record !== undefined; record = reader.next()) {
      this.#reader.pass(feed.partition, record.position + 1);
      if (times !== undefined && !hasTimeIn(record, times)) continue;
      if (this.#filter === undefined || this.#filter.accepts(record)) {
        return record as ConsumedRecord<Key, Value, Null>;
      }
    }
    return undefined;
  }
}
