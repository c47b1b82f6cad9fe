import { CodedError } from "@stratalog/base";
import type { PartitionPosition } from "./core/positions.ts";
import type { BatchQueue, OpenedFeedBatch } from "../fetch/batch-queue.ts";
import type { ClientEnvironment } from "../ports/environment.ts";
import { EventLoopYielder } from "./event-loop-yielder.ts";
import type { PartitionOwner } from "./partition-owner.ts";
import type { PartitionTable } from "./partition-table.ts";

/** A batch of an assigned partition. The receiver must release it. */
export interface OwnedBatch<Key, Value> {
  readonly batch: OpenedFeedBatch<Key, Value>;
  readonly position: PartitionPosition;
}

/** The batches of a consumer's partitions, for a `for await` loop or for `Consumer.run`. */
export class BatchSource<Key, Value> {
  readonly #queue: BatchQueue<Key, Value>;
  readonly #table: PartitionTable;
  readonly #owner: PartitionOwner;
  /** Whether a batch is committed before it is delivered (at-most-once delivery). */
  readonly #commitsAhead: boolean;
  readonly yielder: EventLoopYielder;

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
    this.yielder = new EventLoopYielder(options.environment, () => options.owner.caughtUp());
  }

  /** The next batch of an assigned partition; undefined once the consumer closes. */
  async next(signal: AbortSignal | undefined): Promise<OwnedBatch<Key, Value> | undefined> {
    const { reading } = this.#owner;
    try {
      for (;;) {
        reading.check(signal);
        if (this.yielder.isDue) await reading.race(this.yielder.yield(), signal);
        await this.#owner.begin(signal);
        // Subscribes before `take`, so that a batch that arrives meanwhile is not missed.
        const changed = this.#queue.changed();
        const batch = await this.#queue.take();
        if (batch === undefined) {
          await reading.race(changed, signal);
          this.yielder.noteTurn();
          continue;
        }
        const position = this.#table.positionOf(batch.feed);
        if (position !== undefined && (await this.#commitAhead(position, batch))) {
          return { batch, position };
        }
        batch.release();
      }
    } catch (error) {
      if (reading.isClosed) return undefined;
      throw this.#queue.fetcher.withHold(error);
    }
  }

  /** Commits the batch's end if the consumer commits ahead. Returns whether the batch may be read. */
  async #commitAhead(
    position: PartitionPosition,
    batch: OpenedFeedBatch<Key, Value>,
  ): Promise<boolean> {
    if (!this.#commitsAhead) return true;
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
