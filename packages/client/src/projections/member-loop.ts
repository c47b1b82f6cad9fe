import { type CodedError, deferred, messageOf } from "@stratalog/base";
import type { Cluster } from "../connection/cluster.ts";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import { originOf } from "../core/origin.ts";
import { partitionName, type TopicPartition } from "../core/topic-partition.ts";
import { batchSizeOf } from "../fetch/core/batch-size.ts";
import type { Feed } from "../fetch/feed.ts";
import { ConsumerEvents } from "../groups/consumer-events.ts";
import { consumerSettings } from "../groups/consumer-options.ts";
import { type ConsumerParts, consumerParts } from "../groups/consumer-parts.ts";
import { EventLoopYielder } from "../groups/event-loop-yielder.ts";
import type { Scope } from "../runtime/scope.ts";
import { warnOnce } from "../runtime/warn-once.ts";
import type { PositionKey } from "./offset-store.ts";
import type { ProjectOptions } from "./project-options.ts";
import { rangeError } from "./projection-errors.ts";
import { StoreTransactions } from "./store-transactions.ts";

/** An assigned partition. */
interface Lane {
  readonly key: PositionKey;
  readonly feed: Feed;
  /** The topic's id at the time of the assignment. */
  readonly topicId: string;
  /** The offset that the store had last. The feed's next batch continues exactly there. */
  stored: number;
  /** The stored offset at which the feed began. */
  start: number;
  /** When to read the stored position again, if no record arrives. */
  checkAtMs: number;
}

const UNKNOWN = -1;
const CHECK_INTERVAL_MS = 5_000;
const HANDOVER_MS = 10_000;

/**
 * Applies a member's batches, one transaction at a time. The store alone says how far a partition
 * is: whenever it has another offset than expected, reading and the group's offset move there.
 */
export class ProjectionLoop<Key, Value> {
  readonly parts: ConsumerParts<Key, Value>;
  readonly transactions: StoreTransactions<Key, Value>;
  /** Resolves when the group has the positions of the first assignment, or the store has failed. */
  readonly started = deferred<void>();
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #options: ProjectOptions<unknown, Key, Value>;
  readonly #lanes = new WeakMap<Feed, Lane>();
  readonly #rangeErrors = new WeakMap<Feed, CodedError>();
  #attempt: Promise<unknown> | undefined;
  #committing: Promise<void> | undefined;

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
    events.on("assigned", (partitions) => this.#addLanes(partitions));
    const drain = (): Promise<void> =>
      scope.waitFor(Promise.allSettled([this.#attempt]), HANDOVER_MS);
    this.parts = consumerParts(cluster, {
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
        this.#rangeErrors.set(feed, error);
        this.parts.queue.wake();
      },
    });
    this.transactions = new StoreTransactions(cluster, scope, options);
  }

  /** Runs until the owner closes. Rejects if the projection cannot continue. */
  async run(): Promise<void> {
    const { owner, queue, table } = this.parts;
    const yielder = new EventLoopYielder(this.#cluster.environment, () => owner.caughtUp());
    await owner.begin(undefined);
    for (let isStarting = true; !owner.isClosing; ) {
      if (yielder.isDue) await yielder.yield();
      const [changed, { hasStarted }] = [queue.changed(), owner];
      const lanes = table
        .feeds()
        .flatMap((feed) => (feed.state === "removed" ? [] : (this.#lanes.get(feed) ?? [])));
      for (const lane of lanes)
        if (lane.stored === UNKNOWN || isBlocked(lane)) await this.#check(lane);
      if (isStarting && hasStarted) {
        while (this.#committing !== undefined) await this.#committing;
        this.started.resolve();
        isStarting = false;
      }
      // Checks and batches take turns, so that neither can starve the other.
      const [due] = lanes.sort((a, b) => a.checkAtMs - b.checkAtMs);
      const waitMs = due === undefined ? CHECK_INTERVAL_MS : due.checkAtMs - this.#nowMs();
      if (due !== undefined && waitMs <= 0) await this.#check(due);
      if (!(await this.#applyBatch()) && waitMs > 0)
        await owner.reading.waitFor(changed, Math.ceil(waitMs));
    }
  }

  /** New partitions stay paused until their stored position is known. */
  async #addLanes(partitions: readonly TopicPartition[]): Promise<void> {
    const { table, queue } = this.parts;
    const feeds = table.feeds().filter((feed) => !this.#lanes.has(feed));
    for (const feed of feeds) table.pause(feed, "run");
    const { signal } = this.#scope;
    await this.#cluster.refresh([...new Set(partitions.map(({ topic }) => topic))], signal);
    for (const feed of feeds) {
      const { topicId } = await this.#cluster.topic(feed.topic, signal);
      const key = { group: this.#options.group, topic: feed.topic, partition: feed.partition };
      this.#lanes.set(feed, { key, feed, topicId, stored: UNKNOWN, start: 0, checkAtMs: 0 });
    }
    queue.wake();
  }

  /** Reads the stored position, and throws if the log cannot be read from there. */
  async #check(lane: Lane): Promise<void> {
    const error = isBlocked(lane) ? this.#rangeErrors.get(lane.feed) : undefined;
    await this.#advance(lane, [], lane.stored);
    if (error === undefined || !isBlocked(lane)) return;
    const start = Number(error.details["logStartOffset"] ?? 0);
    const mayStart = lane.stored === 0 && (start === 0 || this.#options.from === "earliest");
    if (!mayStart) throw rangeError(lane.key, lane.stored, error);
    this.parts.table.seek(lane.key, start);
  }

  /** Returns false if no batch has arrived. One without records moves the position past a gap. */
  async #applyBatch(): Promise<boolean> {
    const batch = this.parts.queue.take(
      batchSizeOf({ max: this.#options.max, maxWaitMs: 0, whole: true }),
    );
    if (batch === undefined) return false;
    const records: ConsumedRecord<Key, Value>[] = [];
    for (let record; (record = batch.reader.next()) !== undefined; ) records.push(record);
    batch.release();
    const lane = this.#lanes.get(batch.feed);
    if (lane !== undefined) await this.#advance(lane, records, batch.end);
    return true;
  }

  /** Repeats one step until it succeeds, the partition is handed over, or the projection closes. */
  async #advance(
    lane: Lane,
    records: readonly ConsumedRecord<Key, Value>[],
    end: number,
  ): Promise<void> {
    const { table, owner } = this.parts;
    const { key, feed, stored: from } = lane;
    const origin = originOf(this.#cluster.cache.clusterId ?? "", feed.topicId ?? lane.topicId);
    const step = { key, origin, from, end, records, signal: table.signalOf(key) };
    for (let attempt = 1; feed.state !== "removed" && !owner.isClosing; attempt++) {
      let outcome: number | CodedError;
      try {
        outcome = await (this.#attempt = this.transactions.attempt(step, attempt));
      } catch (error) {
        if (step.signal.aborted) break;
        const delayMs = this.transactions.onFailed(step, attempt, error);
        this.started.resolve();
        await Promise.allSettled([owner.reading.sleep(delayMs, step.signal)]);
        continue;
      }
      if (typeof outcome !== "number") throw outcome;
      if (outcome === end) table.positionOf(feed)?.passAtLeast(end);
      else this.#follow(lane, outcome);
      this.#onStored(lane, outcome);
      if (attempt > 1)
        this.#cluster.environment.logger.info({ ...key }, `projection ${key.group} runs again`);
      break;
    }
    this.transactions.error = undefined;
  }

  #follow(lane: Lane, offset: number): void {
    const { key, feed, stored } = lane;
    if (feed.state === "removed") return;
    if (offset < stored) {
      this.#cluster.environment.logger.warn(
        { ...key, offset },
        `projection ${key.group}: the stored offset of ${partitionName(key)} has gone back from ` +
          `${stored} to ${offset}, so the records from there on are applied again`,
      );
    }
    lane.start = offset;
    this.parts.table.seek(key, offset);
    this.parts.table.resume(key, "run");
  }

  #onStored(lane: Lane, offset: number): void {
    const { key, feed, start } = lane;
    lane.stored = offset;
    lane.checkAtMs = this.#nowMs() + CHECK_INTERVAL_MS;
    this.#commitToGroup();
    if (start === 0 || feed.missedTombstonesBelow <= start) return;
    // This is no error, because a rebuild that was interrupted looks the same and lacks nothing.
    const text =
      `projection ${key.group}: compaction may have removed tombstones of ${key.topic} before ` +
      "they were applied, so the read model may keep deleted keys until you rebuild it";
    warnOnce(this.#cluster.environment.logger, { group: key.group }, text);
  }

  /** Only `waitForGroup` and the lag depend on the group's offsets, so no batch waits for this. */
  #commitToGroup(): void {
    const { owner, table } = this.parts;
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
function isBlocked({ feed }: Lane): boolean {
  return feed.state === "stopped" && feed.inbox.isEmpty;
}
