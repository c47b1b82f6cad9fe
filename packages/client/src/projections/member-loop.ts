import { type CodedError, deferred, messageOf } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import { originOf } from "../core/origin.ts";
import type { TopicPartition } from "../core/topic-partition.ts";
import { batchSizeOf } from "../fetch/core/batch-size.ts";
import type { Feed } from "../fetch/feed.ts";
import { ConsumerEvents } from "../groups/consumer-events.ts";
import { consumerSettings } from "../groups/consumer-options.ts";
import { type ConsumerParts, consumerParts } from "../groups/consumer-parts.ts";
import { type ConsumerStatus, consumerStatus } from "../groups/consumer-status.ts";
import { EventLoopYielder } from "../groups/event-loop-yielder.ts";
import type { Scope } from "../runtime/scope.ts";
import { CHECK_INTERVAL_MS, PartitionState, UNKNOWN } from "./core/partition-state.ts";
import type { RetryState } from "./core/retry-state.ts";
import type { PositionKey } from "./offset-store.ts";
import type { ProjectOptions } from "./project-options.ts";
import { startAfter } from "./projection-errors.ts";
import type { ProjectionLoop } from "./projection-loop.ts";
import { warnIfBehindGroup, warnOfMissedTombstones } from "./projection-warnings.ts";
import { StoreTransactions } from "./store-transactions.ts";

interface Assigned {
  readonly key: PositionKey;
  readonly feed: Feed;
  /** The topic's id at the time of the assignment. */
  readonly topicId: string;
  /** The group's offset at that time. */
  readonly committed: number;
  readonly state: PartitionState;
  readonly retries: RetryState;
  /** The stored offset at which the feed began. */
  start: number;
  /** Why the feed has last stopped. */
  rangeError?: CodedError;
}

const HANDOVER_MS = 10_000;
/** When partitions fail one after the other, the database is likely down, and all wait this long. */
const SHARED_BACKOFF_MS_MAX = 1_000;
const WHOLE = batchSizeOf({ max: 1, whole: true });

/**
 * Applies a member's batches, one transaction at a time. The store alone says how far a partition
 * is: whenever it has another offset than expected, reading and the group's offset move there.
 */
export class MemberLoop<Key, Value> implements ProjectionLoop {
  readonly started = deferred<void>();
  readonly reading: Scope;
  readonly #parts: ConsumerParts<Key, Value>;
  readonly #transactions: StoreTransactions<Key, Value>;
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #options: ProjectOptions<unknown, Key, Value>;
  readonly #byFeed = new WeakMap<Feed, Assigned>();
  #attempt: Promise<unknown> | undefined;
  #committing: Promise<void> | undefined;
  /** The partition of the last transaction, if that failed. */
  #failed: Assigned | undefined;

  constructor(cluster: Cluster, scope: Scope, options: ProjectOptions<unknown, Key, Value>) {
    this.#cluster = cluster;
    this.#scope = scope;
    this.#options = options;
    const { group, topics, key, value, instanceId, sessionTimeoutMs, bufferBytes } = options;
    const member = {
      group,
      topics,
      ...(instanceId && { instanceId }),
      ...(sessionTimeoutMs && { sessionTimeoutMs }),
      ...(bufferBytes && { bufferBytes }),
    };
    const events = new ConsumerEvents();
    events.on("assigned", (partitions) => this.#add(partitions));
    const drain = (): Promise<void> =>
      scope.waitFor(Promise.allSettled([this.#attempt]), HANDOVER_MS);
    this.#parts = consumerParts(cluster, {
      settings: consumerSettings({ ...member, from: "earliest" }, cluster.environment.logger),
      scope,
      fetching: scope,
      serdes: { key, value },
      events,
      // Each attempt has its own time limit, so a member that waits for its store is not stuck.
      reader: {
        drain,
        idle: drain,
        busyMs: () => 0,
        drop() {},
        lose() {},
        pause() {},
        resume() {},
      },
      onOutOfRange: (feed, error) => {
        const assigned = this.#byFeed.get(feed);
        if (assigned !== undefined) assigned.rangeError = error;
        this.#parts.queue.wake();
      },
    });
    this.reading = this.#parts.owner.reading;
    this.#transactions = new StoreTransactions(cluster, scope, options);
  }

  get retried(): Error | undefined {
    return this.#assigned().find(({ retries }) => retries.error)?.retries.error;
  }

  get connection(): ConsumerStatus {
    const { owner, table } = this.#parts;
    const plain = {
      hasFixedPartitions: false,
      isClosing: false,
      isPaused: false,
      failure: undefined,
    };
    return consumerStatus({ cluster: this.#cluster, owner, feeds: table.feeds(), ...plain });
  }

  async run(): Promise<void> {
    const { owner, queue } = this.#parts;
    const yielder = new EventLoopYielder(this.#cluster.environment, () => owner.caughtUp());
    await owner.begin(undefined);
    for (let isStarting = true; !owner.isClosing; ) {
      if (yielder.isDue) await yielder.yield();
      const [changed, { hasStarted }, assigned] = [queue.changed(), owner, this.#assigned()];
      for (const each of assigned) if (each.state.isNew || isBlocked(each)) await this.#check(each);
      if (isStarting && hasStarted) {
        while (this.#committing !== undefined) await this.#committing;
        this.started.resolve();
        isStarting = false;
        if (assigned.length === 0) await this.#transactions.touch(this.reading.signal);
      }
      // Checks and batches take turns, so that neither can starve the other.
      const [due] = this.#assigned().sort((a, b) => a.state.dueAtMs - b.state.dueAtMs);
      const waitMs = due === undefined ? CHECK_INTERVAL_MS : due.state.dueAtMs - this.#nowMs();
      if (due !== undefined && waitMs <= 0) {
        if (due.state.phase === "backing-off") this.#read(due, due.state.stored);
        else await this.#check(due);
      }
      if (!(await this.#applyBatch()) && waitMs > 0)
        await this.reading.waitFor(changed, Math.ceil(waitMs));
    }
  }

  abort(): void {
    this.#parts.table.abortAll(this.#scope.closedError());
  }

  leave(timeoutMs: number): Promise<void> {
    return this.#parts.owner.leave(timeoutMs);
  }

  #assigned(): Assigned[] {
    const feeds = this.#parts.table.feeds().filter(({ state }) => state !== "removed");
    return feeds.flatMap((feed) => this.#byFeed.get(feed) ?? []);
  }

  async #add(partitions: readonly TopicPartition[]): Promise<void> {
    const { table, queue } = this.#parts;
    const feeds = table.feeds().filter((feed) => !this.#byFeed.has(feed));
    for (const feed of feeds) table.pause(feed, "run");
    const { signal } = this.#scope;
    await this.#cluster.refresh([...new Set(partitions.map(({ topic }) => topic))], signal);
    for (const feed of feeds) {
      const { topicId } = await this.#cluster.topic(feed.topic, signal);
      const key = { group: this.#options.group, topic: feed.topic, partition: feed.partition };
      const committed = table.positionOf(feed)?.committed ?? 0;
      const [state, retries] = [new PartitionState(), this.#transactions.newRetries()];
      this.#byFeed.set(feed, { key, feed, topicId, committed, state, retries, start: 0 });
    }
    queue.wake();
  }

  /** Reads the stored position, and throws if the log cannot be read from there. */
  async #check(assigned: Assigned): Promise<void> {
    const { key, state } = assigned;
    const error = isBlocked(assigned) ? assigned.rangeError : undefined;
    await this.#advance(assigned, [], state.stored);
    if (error === undefined || !isBlocked(assigned)) return;
    this.#parts.table.seek(key, startAfter(error, key, state.stored, this.#options.from));
  }

  /** Returns false if no batch has arrived. One without records moves the position past a gap. */
  async #applyBatch(): Promise<boolean> {
    const batch = this.#parts.queue.take(WHOLE, (feed) => {
      return { ...WHOLE, max: this.#byFeed.get(feed)?.retries.max ?? 1 };
    });
    if (batch === undefined) return false;
    const records: ConsumedRecord<Key, Value>[] = [];
    for (let record; (record = batch.reader.next()) !== undefined; ) records.push(record);
    batch.release();
    const assigned = this.#byFeed.get(batch.feed);
    if (assigned !== undefined) await this.#advance(assigned, records, batch.end);
    return true;
  }

  /** After a failure only this partition pauses, because the others may have what it lacks. */
  async #advance(
    assigned: Assigned,
    records: readonly ConsumedRecord<Key, Value>[],
    end: number,
  ): Promise<void> {
    const [{ table }, { logger }] = [this.#parts, this.#cluster.environment];
    const { key, feed, state, retries } = assigned;
    const isGone = (): boolean => feed.state === "removed";
    const position = table.positionOf(feed);
    if (position === undefined || isGone() || this.reading.isClosed) return;
    const origin = originOf(this.#cluster.cache.clusterId ?? "", feed.topicId ?? assigned.topicId);
    const moves = [{ key, origin, from: state.stored, end }];
    const step = { moves, records, end, signal: table.signalOf(key) };
    const outcome = await (this.#attempt = this.#transactions.attempt(step, retries));
    if (outcome.kind === "applied") position.passAtLeast(end);
    if (isGone()) return;
    const hasOtherFailed = (this.#failed ?? assigned) !== assigned;
    this.#failed = outcome.kind === "failed" ? assigned : undefined;
    if (outcome.kind === "failed") {
      state.onFailed(records.length > 0 ? "batch" : "check", this.#nowMs() + outcome.delayMs);
      table.pause(key, "run");
      if (!step.signal.aborted) this.started.resolve();
      if (hasOtherFailed)
        await this.reading.sleep(Math.min(outcome.delayMs, SHARED_BACKOFF_MS_MAX));
      return;
    }
    const [stored = 0] = outcome.offsets;
    if (state.stored === UNKNOWN) warnIfBehindGroup(logger, key, assigned.committed, stored);
    if (outcome.kind === "moved") table.seek(key, (assigned.start = stored));
    this.#read(assigned, stored);
    this.#commitToGroup();
    warnOfMissedTombstones(logger, key.group, feed, assigned.start);
  }

  #read({ key, state }: Assigned, stored: number): void {
    state.readFrom(stored, this.#nowMs());
    this.#parts.table.resume(key, "run");
  }

  /** Only `waitForGroup` and the lag depend on the group's offsets, so no batch waits for this. */
  #commitToGroup(): void {
    const { owner, table } = this.#parts;
    const positions = table.uncommitted();
    if (this.#committing !== undefined || positions.length === 0 || owner.isClosing) return;
    this.#committing = owner.committer
      ?.commitPassed(positions, this.#scope.signal)
      .finally(() => (this.#committing = undefined))
      .then(
        () => this.#commitToGroup(),
        // The owner's periodic commit tries again, and warns if it fails too.
        (error: unknown) =>
          this.#cluster.environment.logger.debug({ error: messageOf(error) }, "group commit"),
      );
  }

  #nowMs(): number {
    return this.#cluster.environment.clock.monotonicMs();
  }
}

/** Whether all fetched records are applied, and the broker has refused the next offset. */
function isBlocked({ feed }: Assigned): boolean {
  return feed.state === "stopped" && feed.inbox.isEmpty;
}
