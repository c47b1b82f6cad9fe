import type { RunningCode } from "../connection/await-close.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { TopicPartition } from "../core/topic-partition.ts";
import { batchSizeOf } from "../fetch/core/batch-size.ts";
import type { Feed } from "../fetch/feed.ts";
import type { ConsumerStatus } from "../groups/consumer-status.ts";
import { EventLoopYielder } from "../groups/event-loop-yielder.ts";
import type { Scope } from "../runtime/scope.ts";
import { AssignedPartition, type TransactionResult } from "./assigned-partition.ts";
import { CHECK_INTERVAL_MS } from "./core/partition-state.ts";
import { HeldBatch } from "./held-batch.ts";
import type { ProjectOptions } from "./project-options.ts";
import type { ProjectionLoop } from "./projection-loop.ts";
import { ProjectionMember } from "./projection-member.ts";
import { StoreTransactions } from "./store-transactions.ts";

/** When partitions fail one after the other, the database is likely down, and all wait this long. */
const SHARED_BACKOFF_MS_MAX = 1_000;
const WHOLE = batchSizeOf({ max: 1, whole: true });

/** Decides which of a member's partitions gets the next transaction. Only one runs at a time. */
export class MemberLoop<Key, Value> implements ProjectionLoop {
  readonly started = Promise.withResolvers<void>();
  readonly reading: Scope;
  readonly #member: ProjectionMember<Key, Value>;
  readonly #transactions: StoreTransactions<Key, Value>;
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #options: ProjectOptions<unknown, Key, Value>;
  readonly #byFeed = new WeakMap<Feed, AssignedPartition<Key, Value>>();
  #lastTransaction: Promise<TransactionResult> | undefined;
  /** The partition of the last transaction, if that has failed. */
  #lastFailed: AssignedPartition<Key, Value> | undefined;

  constructor(cluster: Cluster, scope: Scope, options: ProjectOptions<unknown, Key, Value>) {
    this.#cluster = cluster;
    this.#scope = scope;
    this.#options = options;
    this.#member = new ProjectionMember(cluster, scope, options, {
      onAssigned: (partitions) => this.#add(partitions),
      onRefused: (feed, error) => {
        const partition = this.#byFeed.get(feed);
        if (partition !== undefined) partition.refusal = error;
        this.#member.consumer.queue.wake();
      },
      lastTransaction: () => this.#lastTransaction,
    });
    const { owner, queue } = this.#member.consumer;
    queue.isWanted = (feed) => this.#byFeed.get(feed)?.keptBatch === undefined;
    this.reading = owner.reading;
    this.#transactions = new StoreTransactions(cluster, scope, options);
    const { notes } = this.#transactions;
    if (owner.committer) owner.committer.metadataOf = (partition) => notes.metadataOf(partition);
  }

  get running(): RunningCode {
    return this.#transactions.running;
  }

  get retried(): Error | undefined {
    const { error } = this.#transactions.startRetries;
    return error ?? this.#partitions().find(({ retries }) => retries.error)?.retries.error;
  }

  get connection(): ConsumerStatus {
    return this.#member.status;
  }

  async run(): Promise<void> {
    const { owner, queue } = this.#member.consumer;
    const yielder = new EventLoopYielder(this.#cluster.environment, () => owner.caughtUp());
    const { notes } = this.#transactions;
    await owner.begin(undefined);
    await notes.load("all", this.reading);
    await this.#transactions.storeStarts(this.reading, () => this.started.resolve());
    let isStarting = true;
    while (!owner.isClosing) {
      if (yielder.isDue) await yielder.yield();
      // All three are read before the first wait, so that no change during the round is missed.
      const changed = queue.changed();
      const hasJoined = owner.hasStarted;
      const partitions = this.#partitions();
      const added = partitions.filter(({ state }) => state.phase === "new").map(({ key }) => key);
      if (added.length > 0) await notes.load(added, this.reading);
      for (const each of partitions)
        if (each.state.phase === "new" || each.isRefused) await this.#check(each);
      if (isStarting && hasJoined) {
        await this.#finishStart(partitions.length);
        isStarting = false;
      }
      // A round has one due partition and one batch, so that neither kind can starve the other.
      const idleMs = await this.#serveDuePartition();
      const hadBatch = await this.#applyNextBatch();
      if (!hadBatch && idleMs > 0) await this.reading.waitFor(changed, Math.ceil(idleMs));
    }
  }

  abort(): void {
    this.#member.consumer.table.abortAll(this.#scope.closedError());
  }

  leave(timeoutMs: number): Promise<void> {
    return this.#member.consumer.owner.leave(timeoutMs);
  }

  #partitions(): AssignedPartition<Key, Value>[] {
    const feeds = this.#member.consumer.table.feeds();
    return feeds.flatMap((feed) => this.#byFeed.get(feed) ?? []).filter((each) => !each.isGone);
  }

  async #add(assigned: readonly TopicPartition[]): Promise<void> {
    const { table, queue } = this.#member.consumer;
    const { signal } = this.#scope;
    const cluster = this.#cluster;
    const deps = { cluster, table, transactions: this.#transactions, options: this.#options };
    const feeds = table.feeds().filter((feed) => !this.#byFeed.has(feed));
    // The feeds are at the group's offsets, but only the stored ones count.
    for (const feed of feeds) {
      table.pause(feed, "run");
      // A new group must not get the offset of the first remaining record, which would look applied.
      if ((table.positionOf(feed)?.committed ?? 0) < 0) table.seek(feed, 0);
    }
    await cluster.refresh([...new Set(assigned.map(({ topic }) => topic))], signal);
    for (const feed of feeds) {
      const { topicId } = await cluster.topic(feed.topic, signal);
      this.#byFeed.set(feed, new AssignedPartition(deps, feed, topicId));
    }
    queue.wake();
  }

  /**
   * The start is over once the group has the stored offsets, so that `waitForGroup` sees those. A
   * member without a partition first uses its store, or it could later recreate a dropped table.
   */
  async #finishStart(partitionCount: number): Promise<void> {
    await this.#member.committed();
    const { reading } = this;
    const touched = partitionCount === 0 ? this.#transactions.touch(reading.signal) : undefined;
    await reading.waitFor(touched, CHECK_INTERVAL_MS);
    this.started.resolve();
    await touched;
  }

  /** Checks or retries the partition that is due first. If none is due yet, returns the time left. */
  async #serveDuePartition(): Promise<number> {
    const [first] = this.#partitions().sort((a, b) => a.state.dueAtMs - b.state.dueAtMs);
    if (first === undefined) return CHECK_INTERVAL_MS;
    const leftMs = first.state.dueAtMs - this.#cluster.environment.clock.monotonicMs();
    if (leftMs > 0) return leftMs;
    if (first.keptBatch !== undefined) await this.#apply(first, first.keptBatch);
    else if (first.state.phase === "backing-off") first.resume();
    else await this.#check(first);
    return 0;
  }

  /** Returns false if no batch has arrived. */
  async #applyNextBatch(): Promise<boolean> {
    const batch = this.#member.consumer.queue.take(WHOLE, (feed) => {
      return { ...WHOLE, max: this.#byFeed.get(feed)?.retries.max ?? 1 };
    });
    if (batch === undefined) return false;
    const partition = this.#byFeed.get(batch.feed);
    if (partition === undefined) batch.release();
    else await this.#apply(partition, new HeldBatch(batch));
    return true;
  }

  #check(partition: AssignedPartition<Key, Value>): Promise<void> {
    return this.#transact(partition, () => partition.check());
  }

  #apply(partition: AssignedPartition<Key, Value>, batch: HeldBatch<Key, Value>): Promise<void> {
    // `bufferBytes` does not count a failed batch, so only one partition may keep one.
    const mayKeep = this.#partitions().every((each) => each === partition || !each.keptBatch);
    return this.#transact(partition, () => partition.apply(batch, mayKeep));
  }

  /** Runs a partition's transaction, and does what follows from it for the whole member. */
  async #transact(
    partition: AssignedPartition<Key, Value>,
    begin: () => Promise<TransactionResult>,
  ): Promise<void> {
    if (partition.isGone || this.reading.isClosed) return;
    this.#lastTransaction = begin();
    const result = await this.#lastTransaction;
    if (result.kind === "committed") {
      this.#lastFailed = undefined;
      this.#member.commitInBackground();
    } else if (result.kind === "failed") {
      const hasOtherFailed = this.#lastFailed !== undefined && this.#lastFailed !== partition;
      this.#lastFailed = partition;
      this.started.resolve();
      if (hasOtherFailed) await this.reading.sleep(Math.min(result.delayMs, SHARED_BACKOFF_MS_MAX));
    }
  }
}
