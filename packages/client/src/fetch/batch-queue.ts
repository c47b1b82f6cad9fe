import type { CodedError, Timer, TimeRange } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import { ByteCopier } from "../core/byte-copier.ts";
import type { ConsumerSerdes, RecordOrigin } from "../core/consumed-record.ts";
import type { Scope } from "../runtime/scope.ts";
import { ANY_SIZE, type BatchSize } from "./core/batch-size.ts";
import { holdMsOf, type UnpackBudget, unpackBudget } from "./core/unpack-budget.ts";
import { type Feed, lacksRoom } from "./feed.ts";
import { FeedBatch } from "./feed-batch.ts";
import { Fetcher } from "./fetcher.ts";
import { TimeOrder } from "./time-order.ts";
import { TransferRecovery } from "./transfer-recovery.ts";

const SHARING = { arrival: "none", paced: "paced", time: "even" } as const;

/** How batches are read. */
export interface BatchQueueOptions<Key, Value> {
  readonly cluster: Cluster;
  readonly scope: Scope;
  /** Ends the streams to the brokers when it closes. Default: `scope`. */
  readonly fetching?: Scope;
  readonly bufferBytes: number;
  /** Partitions are read as their records arrive, each at its own pace, or merged by time. */
  readonly order: keyof typeof SHARING;
  readonly serdes: ConsumerSerdes<Key, Value>;
  readonly isUncommitted: boolean;
  /** Offset at which a partition's reading ends. */
  readonly endOf: (feed: Feed) => number;
  /** Lets brokers pass batches that have no record of these times. */
  readonly times?: TimeRange | undefined;
  readonly onOutOfRange: (feed: Feed, error: CodedError) => void;
  /** Called after each message from a broker, with the feed that it was for. */
  readonly onData: (feed: Feed | undefined) => void;
}

/** The partition that is being read, until it has delivered a few hundred records. */
interface Round<Key, Value> {
  readonly feed: Feed;
  readonly origin: RecordOrigin<Key, Value>;
  recordCount: number;
}

/** Hands out the fetched records of all partitions in batches, in turns or by time, without waiting. */
export class BatchQueue<Key, Value> {
  readonly fetcher: Fetcher;
  /** Lets a reader leave a feed's records in its inbox. It must call `wake` when it wants them. */
  isWanted: ((feed: Feed) => boolean) | undefined;
  /** The same for compressed batches, for a reader that holds many batches at a time. */
  mayUnpack: ((feed: Feed) => boolean) | undefined;
  readonly #options: BatchQueueOptions<Key, Value>;
  readonly #timeOrder: TimeOrder | undefined;
  readonly #recovery: TransferRecovery;
  readonly #copier = new ByteCopier();
  /** The feeds whose inbox may have something, with the one that has waited longest first. */
  readonly #ready = new Set<Feed>();
  readonly #stopped = new Map<Feed, CodedError>();
  /** Since when each feed has had a decompressed batch in its inbox, monotonic. */
  readonly #holdsSinceMs = new WeakMap<Feed, number>();
  #round: Round<Key, Value> | undefined;
  /** Whether the last round was a long one, so that a partition with few records may go next. */
  #prefersShortRound = false;
  /** The result of `#isCrowded` for the present `take`. */
  #wasCrowded: boolean | undefined;
  #wake: PromiseWithResolvers<void> | undefined;
  #failure: CodedError | undefined;
  /** Fires when records have waited long enough for their batch to fill. */
  #fillTimer: Timer | undefined;

  constructor(options: BatchQueueOptions<Key, Value>) {
    this.#options = options;
    const scope = options.fetching ?? options.scope;
    if (options.order === "time") this.#timeOrder = new TimeOrder(options.cluster, scope, this);
    this.fetcher = new Fetcher({
      ...options,
      scope,
      sharing: SHARING[options.order],
      listener: {
        onData: (feed) => {
          if (feed?.inbox.isEmpty === false) this.#ready.add(feed);
          options.onData(feed);
          this.wake();
        },
        onOutOfRange: (feed, error) => options.onOutOfRange(feed, error),
        onFailed: (_feed, error) => this.fail(error),
      },
    });
    this.#recovery = new TransferRecovery((feed, offset) => {
      this.#timeOrder?.merge.awaitAgain(feed);
      this.fetcher.refetch(feed, offset);
    }, options.cluster.environment.logger);
    scope.onClose(() => {
      this.#fillTimer?.cancel();
      for (const { inbox } of this.#ready) inbox.clear();
    });
  }

  get unpackBudget(): UnpackBudget {
    return unpackBudget(this.#options.bufferBytes, this.fetcher.feedCount);
  }

  /** Whether everything that was fetched has been taken. */
  get isEmpty(): boolean {
    for (const { inbox } of this.#ready) if (!inbox.isEmpty) return false;
    return true;
  }

  /** Begins to read a partition. In time order, its feed must not be moved or paused afterwards. */
  add(topic: string, partition: number, offset: number): Feed {
    const feed = this.fetcher.add(topic, partition, offset);
    this.#timeOrder?.merge.add(feed, this.#options.endOf(feed));
    return feed;
  }

  /** Resolves the promise of `changed`. */
  wake(): void {
    this.#wake?.resolve();
    this.#wake = undefined;
  }

  /** Makes `take` throw from now on. */
  fail(error: CodedError): void {
    this.#failure ??= error;
    this.wake();
  }

  /** Makes `take` throw for as long as the feed is stopped at an offset that cannot be read. */
  failAt(feed: Feed, error: CodedError): void {
    this.#stopped.set(feed, error);
    this.wake();
  }

  /**
   * The next batch, if one is ready. `sizeOf` can give a partition a size of its own. Throws a
   * failure of the fetcher, and at a damaged batch.
   */
  take(size: BatchSize, sizeOf?: (feed: Feed) => BatchSize): FeedBatch<Key, Value> | undefined {
    this.#check();
    this.#wasCrowded = undefined;
    try {
      if (this.#timeOrder !== undefined) return this.#takeEarliest(this.#timeOrder, size);
      for (let round; (round = this.#roundFor(size)) !== undefined;) {
        const { feed, origin } = round;
        const runs = feed.inbox.take(sizeOf?.(feed) ?? size, {
          to: this.#options.endOf(feed),
          mayUnpack: () => this.#mayUnpack(feed, size),
        });
        if (runs !== undefined) {
          const batch = new FeedBatch(feed, origin, runs, this.#recovery);
          round.recordCount += batch.count;
          return batch;
        }
        this.#refetchIfDetached(feed);
      }
    } catch (error) {
      // A reader that tries again gets the other partitions first.
      this.#endRound();
      throw error;
    }
    return undefined;
  }

  /** Resolves when there may be a new batch. */
  changed(): Promise<void> {
    this.#wake ??= Promise.withResolvers<void>();
    return this.#wake.promise;
  }

  #check(): void {
    this.#options.scope.check();
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#stopped.size === 0) return;
    for (const [feed, error] of this.#stopped) {
      if (feed.state === "stopped") throw error;
      this.#stopped.delete(feed);
    }
  }

  #takeEarliest(order: TimeOrder, size: BatchSize): FeedBatch<Key, Value> | undefined {
    const { endOf } = this.#options;
    for (;;) {
      const feed = order.next();
      if (feed === undefined) return undefined;
      const runs = feed.inbox.take(size, { to: endOf(feed), isNext: () => order.next() === feed });
      if (runs === undefined) this.#refetchIfDetached(feed);
      else return new FeedBatch(feed, this.#originOf(feed), runs, this.#recovery);
    }
  }

  #refetchIfDetached(feed: Feed): void {
    const { detachedFrom } = feed.inbox;
    if (detachedFrom !== undefined) this.#recovery.refetch(feed, detachedFrom);
  }

  #originOf({ topic, partition }: Feed): RecordOrigin<Key, Value> {
    const { serdes } = this.#options;
    return { topic, partition, serdes, lent: undefined, copier: this.#copier };
  }

  /** The partition to read now. If all still wait for more records, `changed` resolves in time. */
  #roundFor(size: BatchSize): Round<Key, Value> | undefined {
    const round = this.#round;
    if (round !== undefined && this.#goesOn(round, size)) return round;
    this.#endRound();
    this.#fillTimer?.cancel();
    const shortFeed = this.#prefersShortRound ? this.#feedWithFewRecords(size) : undefined;
    if (shortFeed !== undefined) return this.#beginRound(shortFeed);
    let waitMs = Number.POSITIVE_INFINITY;
    for (const feed of this.#ready) {
      if (feed.inbox.isEmpty) this.#ready.delete(feed);
      else if (!this.#mayRead(feed, size)) continue;
      else if ((waitMs = Math.min(waitMs, this.#waitMsOf(feed, size))) <= 0) {
        return this.#beginRound(feed);
      }
    }
    const { timers } = this.#options.cluster.environment;
    const isWaiting = Number.isFinite(waitMs);
    this.#fillTimer = isWaiting ? timers.after(Math.ceil(waitMs), () => this.wake()) : undefined;
    return undefined;
  }

  /** A quiet partition would otherwise wait for a whole stored batch of each one with a backlog. */
  #feedWithFewRecords(size: BatchSize): Feed | undefined {
    for (const feed of this.#ready) {
      if (feed.inbox.recordCount >= ANY_SIZE.max || !this.#mayRead(feed, size)) continue;
      if (this.#waitMsOf(feed, size) <= 0) return feed;
    }
    return undefined;
  }

  #beginRound(feed: Feed): Round<Key, Value> {
    return (this.#round = { feed, origin: this.#originOf(feed), recordCount: 0 });
  }

  #goesOn({ feed, recordCount }: Round<Key, Value>, size: BatchSize): boolean {
    return !size.isExact && recordCount < ANY_SIZE.max && this.#mayRead(feed, size);
  }

  #mayRead(feed: Feed, size: BatchSize): boolean {
    if (feed.inbox.isEmpty || this.isWanted?.(feed) === false) return false;
    return !feed.inbox.mustUnpack || this.#mayUnpack(feed, size);
  }

  #mayUnpack(feed: Feed, size: BatchSize): boolean {
    if (this.mayUnpack !== undefined) return this.mayUnpack(feed);
    if (!size.isExact || size.isWhole || !this.#isCrowded) return true;
    return feed.inbox.unpacksWithin(this.unpackBudget.smallBytes);
  }

  /**
   * A compressed batch that was split waits in its inbox decompressed. While such batches fill the
   * common part of the budget, no partition opens a large one. The result holds for a whole `take`,
   * so that a partition which finishes its batch leaves the room to one that has been waiting.
   */
  get #isCrowded(): boolean {
    if (this.#wasCrowded !== undefined) return this.#wasCrowded;
    let heldBytes = 0;
    for (const feed of this.#ready) {
      if (this.isWanted?.(feed) !== false) heldBytes += feed.inbox.unpackedBytes;
    }
    return (this.#wasCrowded = heldBytes >= this.unpackBudget.commonBytes);
  }

  #endRound(): void {
    if (this.#round === undefined) return;
    const { feed, recordCount } = this.#round;
    this.#round = undefined;
    this.#prefersShortRound = recordCount >= ANY_SIZE.max;
    this.#ready.delete(feed);
    if (!feed.inbox.isEmpty) this.#ready.add(feed);
    if (feed.inbox.unpackedBytes > 0) this.#limitHold(feed);
    else this.#holdsSinceMs.delete(feed);
  }

  /**
   * A slow loop over small batches would keep other partitions waiting for a whole stored batch.
   * So a feed that has had its time gives its memory up, and later decompresses the batch again.
   */
  #limitHold(feed: Feed): void {
    const nowMs = this.#options.cluster.environment.clock.monotonicMs();
    const sinceMs = this.#holdsSinceMs.get(feed);
    if (sinceMs === undefined) return void this.#holdsSinceMs.set(feed, nowMs);
    if (nowMs - sinceMs < holdMsOf(this.unpackBudget, feed.inbox.unpackedBytes)) return;
    this.#holdsSinceMs.delete(feed);
    const waits = (other: Feed): boolean =>
      other.inbox.mustUnpack && this.isWanted?.(other) !== false;
    if (!this.#isCrowded || ![...this.#ready].some(waits)) return;
    feed.inbox.repack();
    this.#wasCrowded = undefined;
  }

  /** How much longer a feed's records wait for more. They do not wait if no more can come. */
  #waitMsOf(feed: Feed, { max, maxWaitMs }: BatchSize): number {
    const { recordCount, oldestMs } = feed.inbox;
    if (maxWaitMs === 0 || recordCount === 0 || recordCount >= max) return 0;
    if (feed.state === "removed" || feed.state === "stopped" || lacksRoom(feed)) return 0;
    // Other partitions may be waiting for the memory of its split batch.
    if (feed.inbox.unpackedBytes > 0 && this.#isCrowded) return 0;
    return oldestMs + maxWaitMs - this.#options.cluster.environment.clock.monotonicMs();
  }
}
