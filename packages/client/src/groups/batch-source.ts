import { CodedError } from "@stratalog/base";
import type { PartitionPosition } from "./core/positions.ts";
import type { BatchQueue } from "../fetch/batch-queue.ts";
import { ANY_SIZE, AS_STORED, type BatchSize } from "../fetch/core/batch-size.ts";
import type { UnpackBudget } from "../fetch/core/unpack-budget.ts";
import type { Feed } from "../fetch/feed.ts";
import type { FeedBatch } from "../fetch/feed-batch.ts";
import type { ClientEnvironment } from "../ports/environment.ts";
import { endLoop } from "../runtime/loop-end.ts";
import { EventLoopYielder } from "./event-loop-yielder.ts";
import type { PartitionOwner } from "./partition-owner.ts";
import type { PartitionTable } from "./partition-table.ts";

/** A batch of an assigned partition. The receiver must release it. */
export interface OwnedBatch<Key, Value> {
  readonly batch: FeedBatch<Key, Value>;
  readonly position: PartitionPosition;
}

/** The batches of a consumer's partitions, for a `for await` loop or for `Consumer.run`. */
export class BatchSource<Key, Value> {
  readonly #queue: BatchQueue<Key, Value>;
  readonly #table: PartitionTable;
  readonly #owner: PartitionOwner;
  /** Whether a batch is committed before it is delivered (at-most-once delivery). */
  readonly #commitsAhead: boolean;
  /** The size for readers of single records. */
  readonly #recordsSize: BatchSize;
  readonly yielder: EventLoopYielder;
  /** The error that has ended the last loop or run, until the next request. */
  failure: unknown;

  constructor(options: {
    readonly environment: ClientEnvironment;
    readonly queue: BatchQueue<Key, Value>;
    readonly table: PartitionTable;
    readonly owner: PartitionOwner;
    readonly commitsAhead: boolean;
  }) {
    this.#queue = options.queue;
    this.#table = options.table;
    this.#owner = options.owner;
    this.#commitsAhead = options.commitsAhead;
    // A crash loses the rest of a batch that was committed ahead, so such batches stay small.
    this.#recordsSize = options.commitsAhead ? AS_STORED : ANY_SIZE;
    this.yielder = new EventLoopYielder(options.environment, () => options.owner.caughtUp());
  }

  /** The memory that the reader may fill with decompressed records. */
  get unpackBudget(): UnpackBudget {
    return this.#queue.unpackBudget;
  }

  /** Leaves compressed batches unopened unless `mayUnpack` agrees. Call `wake` when it would. */
  unpackOnly(mayUnpack: ((feed: Feed) => boolean) | undefined): void {
    this.#queue.mayUnpack = mayUnpack;
  }

  /** For a reader that may have to wait for any one partition, while it holds batches of others. */
  shareEvenly(): void {
    this.#queue.fetcher.shareEvenly();
  }

  wake(): void {
    this.#queue.wake();
  }

  /** The next batch if it can be had without waiting. Otherwise call `next`. */
  take(
    signal: AbortSignal | undefined,
    size: BatchSize = this.#recordsSize,
  ): OwnedBatch<Key, Value> | undefined {
    const isEnding = this.#owner.isClosing || signal?.aborted === true;
    this.failure = undefined;
    if (isEnding || this.#commitsAhead || this.yielder.isDue) return undefined;
    try {
      return this.#takeOwned(size);
    } catch (error) {
      this.failure = error;
      throw error;
    }
  }

  /** The next batch of an assigned partition; undefined once the consumer closes. */
  async next(
    signal: AbortSignal | undefined,
    size: BatchSize = this.#recordsSize,
  ): Promise<OwnedBatch<Key, Value> | undefined> {
    const { reading } = this.#owner;
    this.failure = undefined;
    try {
      for (;;) {
        reading.check(signal);
        if (this.yielder.isDue) await reading.race(this.yielder.yield(), signal);
        await this.#owner.begin(signal);
        const taken = this.#takeOwned(size);
        if (taken === undefined) {
          await reading.race(this.#queue.changed(), signal);
          this.yielder.noteTurn();
        } else if (!this.#commitsAhead || (await this.#commitAhead(taken))) return taken;
        else taken.batch.release();
      }
    } catch (error) {
      const { isClosed } = reading;
      if (!isClosed && signal?.aborted !== true) this.failure = error;
      endLoop(this.#queue.fetcher.withHold(error), { isEndless: true, isClosed, signal });
      return undefined;
    }
  }

  #takeOwned(size: BatchSize): OwnedBatch<Key, Value> | undefined {
    for (let batch; (batch = this.#queue.take(size)) !== undefined; batch.release()) {
      const position = this.#table.positionOf(batch.feed);
      if (position !== undefined) return { batch, position };
    }
    return undefined;
  }

  /** Commits the batch's end. Returns whether the batch may be read. */
  async #commitAhead({ position, batch }: OwnedBatch<Key, Value>): Promise<boolean> {
    try {
      await this.#owner.commitAhead(position, batch.end);
    } catch (thrown) {
      const error = CodedError.from(thrown);
      const isFenced = error.code === "FENCED_MEMBER_EPOCH" || error.code === "UNKNOWN_MEMBER";
      if (!isFenced) throw error;
      return false;
    }
    // During the commit, the partition may have been revoked or the consumer closed. The final
    // commit of the partition then moves the offset back, so that the next owner reads the batch.
    const isOurs = this.#table.get(position) === position && !this.#owner.isClosing;
    return isOurs && batch.isCurrent();
  }
}
