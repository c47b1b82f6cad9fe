import { CodedError, present, type TimeRange } from "@stratalog/base";
import type { KnownTopic } from "../connection/core/metadata-cache.ts";
import type { PartitionRange, ReplayPartition } from "./core/replay-plan.ts";
import { type CursorOffsets, formatCursor, offsetsOfCursor } from "./core/topic-cursor.ts";
import { onAbort } from "../runtime/abort-watch.ts";
import type { Cluster } from "../connection/cluster.ts";
import { BatchQueue } from "../fetch/batch-queue.ts";
import { BUFFER_BYTES_DEFAULT } from "../fetch/buffer-bytes.ts";
import { ANY_SIZE, type BatchSize } from "../fetch/core/batch-size.ts";
import { isMissedTombstones } from "../fetch/core/missed-tombstones.ts";
import type { Feed } from "../fetch/feed.ts";
import { isHeldUp, withHold } from "../fetch/held-up-feeds.ts";
import { endLoop, isInterruption } from "../runtime/loop-end.ts";
import { abortedError, Scope } from "../runtime/scope.ts";
import { canUseIndex, replayByIndex } from "./indexed-replay.ts";
import { IndexedBatches, type TopicBatch } from "./topic-batch.ts";
import { cursorIn, type ReplayOptions } from "./replay-options.ts";
import { ProgressMeter } from "./replay-progress.ts";
import { homesOf, rangesOf, replayError, resolveBounds } from "./replay-ranges.ts";
import { selectedTimes } from "./time-selection.ts";

/** How often a reader that waits for stored records checks that its topic still exists. */
const STORED_CHECK_MS = 500;
/** How often a reader of new records checks whether its topic has more partitions, or is gone. */
const LIVE_CHECK_MS = 2_000;
/** A check for more partitions visits every feed, so a busy reader does not check at each batch. */
const CHECK_PAUSE_MS = 100;

interface ReaderOwner {
  readonly scope: Scope;
  /** Where the stored records begin and end, when the owner knows that already. */
  readonly fixed?: readonly ReplayPartition[];
  /** Whether `nextLive` returns offsets without records too, as batches with a `count` of 0. */
  readonly wantsHoles?: boolean;
  /** Whether the owner leaves out the records outside `times`. Otherwise a time is a position. */
  readonly selectsTimes?: boolean;
}

/** What a reader has found out at its start. */
interface Start<Key, Value> {
  readonly known: KnownTopic;
  readonly ranges: readonly PartitionRange[];
  readonly indexed: IndexedBatches<Key, Value> | undefined;
}

/**
 * Reads a topic without a group, and keeps the position in each partition. `nextStored` reads up to
 * the ends that were fixed at the start. `nextLive` continues at the positions and has no end. `take`
 * continues either of them without waiting. All three count the previous batch as read. Positions
 * also pass offsets without a record for the caller, such as aborted ones.
 */
export class TopicReader<Key, Value> {
  /** Closing it releases everything. It closes when the signal aborts or reading fails. */
  readonly scope: Scope;
  readonly meter: ProgressMeter;
  /** The fetcher's reading state, by partition. */
  readonly feeds = new Map<number, Feed>();
  /** The timestamps that the options select, from the start on. Batches may have other ones too. */
  times: TimeRange | undefined;
  readonly #cluster: Cluster;
  readonly #options: ReplayOptions<Key, Value>;
  readonly #owner: ReaderOwner;
  /** Where fetching ends, by partition. It is empty while new records are read. */
  readonly #ends = new Map<number, number>();
  #positions: (number | undefined)[] = [];
  /** By partition, how far compaction had come when the reader began, unless it is past that. */
  readonly #compactedTo: (number | undefined)[] = [];
  /** Whether missed tombstones stop the reader: from level 12 on, or if `fixed` asks for it. */
  #needsTombstones = false;
  #checkedMs = -Infinity;
  /** Whether a push has arrived since the last look for new partitions. */
  #hasNews = false;
  /** The highest number of partitions that a push has named. */
  #pushedCount = 0;
  /** Whether the present queue merges the partitions by time. */
  #isByTime = false;
  #topic: KnownTopic | undefined;
  #starting: Promise<Start<Key, Value>> | undefined;
  #fetchScope: Scope | undefined;
  #stored: BatchQueue<Key, Value> | undefined;
  #live: BatchQueue<Key, Value> | undefined;
  #current: TopicBatch<Key, Value> | undefined;

  constructor(cluster: Cluster, options: ReplayOptions<Key, Value>, owner: ReaderOwner) {
    this.#cluster = cluster;
    this.#options = options;
    this.#owner = owner;
    this.scope = owner.scope.droppableChild("replay");
    this.meter = new ProgressMeter({
      clock: cluster.environment.clock,
      timers: cluster.environment.backgroundTimers,
      intervalMs: options.progressIntervalMs,
      onProgress: options.onProgress,
    });
  }

  /** The positions as a string. Before the start it is the cursor of `from`, if there is one. */
  get cursor(): string | undefined {
    if (this.#topic === undefined) return cursorIn(this.#options.from);
    const compactedTo = this.#needsTombstones ? this.#compactedTo : undefined;
    return formatCursor(this.#topic, this.#positions, { times: this.times, compactedTo });
  }

  get hasErasure(): boolean {
    return this.#topic?.hasErasure === true;
  }

  get positions(): CursorOffsets {
    return this.#positions;
  }

  /** Ends the streams to the brokers, for an owner that gets further records elsewhere. */
  stopFetching(): void {
    this.#fetchScope?.close();
  }

  /** Looks up where reading begins, unless that is known, and returns the cursor. */
  start(): Promise<string> {
    return this.#afterStart(() => present(this.cursor, "the cursor of a started reader"));
  }

  /** Moves the cursor within a batch: the caller is done with everything before `position`. */
  pass(partition: number, position: number): void {
    while (this.#positions.length <= partition) this.#positions.push(0);
    if (position > (this.#positions[partition] ?? 0)) this.#positions[partition] = position;
  }

  /** Throws ABORTED when the signal has aborted, and otherwise CLOSED after the end. */
  check(): void {
    const { signal } = this.#options;
    if (signal?.aborted === true) throw withHold(abortedError(signal), this.feeds.values());
    this.scope.check();
  }

  /** Returns if an error ends the owner's loop in silence, and throws otherwise. */
  endLoop(error: unknown, loop: { readonly isEndless: boolean; readonly wasLeft: boolean }): void {
    if (loop.wasLeft) return;
    const { signal } = this.#options;
    endLoop(error, { isEndless: loop.isEndless, isClosed: this.#owner.scope.isClosed, signal });
  }

  /** The next batch if it has arrived. Otherwise call `nextStored` or `nextLive`. */
  take(size: BatchSize = ANY_SIZE): TopicBatch<Key, Value> | undefined {
    const queue = this.#live ?? this.#stored;
    if (queue === undefined) return undefined;
    try {
      this.check();
      this.#finishBatch();
      const ready = this.#hasNews && queue === this.#live ? this.#followGrowth(queue, size) : queue;
      return (this.#current = ready && this.#take(ready, size));
    } catch (error) {
      this.#fail(error);
    }
  }

  /** The next batch of the range that was fixed at the start; undefined after the last one. */
  nextStored(size: BatchSize = ANY_SIZE): Promise<TopicBatch<Key, Value> | undefined> {
    return this.#afterStart(async ({ ranges, indexed }) => {
      this.#finishBatch();
      // The key index does not tell where a stored batch ends.
      if (indexed === undefined || size.isWhole) {
        this.#stored ??= this.#fetchStored(ranges, size);
        this.#current = await this.#awaitStored(this.#stored, size);
      } else {
        this.#current = await indexed.next(size);
        this.checkRecreated();
      }
      if (this.#current !== undefined) return this.#current;
      for (const { partition, end } of ranges) this.pass(partition, end);
      this.meter.finish();
      return undefined;
    });
  }

  /** The next batch after the positions. Waits for it, however long the brokers are down. */
  nextLive(size: BatchSize = ANY_SIZE): Promise<TopicBatch<Key, Value>> {
    return this.#afterStart(async (start) => {
      // The key index finds old records much faster than a fetch of everything.
      const usesIndex = start.indexed !== undefined && !size.isWhole && !this.#live;
      const found = usesIndex ? await this.nextStored(size) : undefined;
      if (found !== undefined) return found;
      this.#finishBatch();
      for (;;) {
        const ready = this.#followGrowth((this.#live ??= this.#fetchLive(start, size)), size);
        this.#current = ready && this.#take(ready, size);
        if (this.#current !== undefined) return this.#current;
        const waitMs = ready === undefined ? CHECK_PAUSE_MS : LIVE_CHECK_MS;
        if (await this.#staysSilent(this.#live, waitMs)) this.#checkDeleted();
      }
    });
  }

  async #afterStart<T>(work: (start: Start<Key, Value>) => T | Promise<T>): Promise<T> {
    try {
      const start = await (this.#starting ??= this.#start());
      this.check();
      return await work(start);
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): never {
    // The signal closes the scope and the scope aborts calls, so either code may hide the other.
    if (this.scope.isClosed && isInterruption(error)) this.check();
    this.scope.close();
    throw error;
  }

  async #start(): Promise<Start<Key, Value>> {
    const { topic, from, keys, key, value, uncommitted = false, signal } = this.#options;
    const { bufferBytes = BUFFER_BYTES_DEFAULT, orderBy } = this.#options;
    const { scope } = this;
    this.check();
    if (signal !== undefined) scope.onClose(onAbort(signal, () => scope.close()));
    const times = this.#owner.selectsTimes === true ? selectedTimes(this.#options) : undefined;
    this.times = times;
    const bounds =
      this.#owner.fixed ?? (await resolveBounds(this.#cluster, this.#options, scope.signal, times));
    const known = await this.#cluster.topic(topic, scope.signal);
    const ranges = rangesOf(bounds, from);
    const cursor = cursorIn(from);
    const given = cursor === undefined ? [] : offsetsOfCursor(cursor, known, times?.toMs);
    // A partition that was added since the bounds were looked up must count as a new one.
    const { length } = this.#options.partitions === undefined ? ranges : known.leaders;
    this.#positions = Array.from({ length }, (_none, partition) => given[partition]);
    for (const { partition, start } of ranges) this.#positions[partition] = start;
    for (const { partition, wantedStart, agreedCleanOffset = 0, compactedTo } of bounds) {
      const offset = compactedTo ?? agreedCleanOffset;
      // Leaving the others out keeps the cursor short.
      if (offset > wantedStart) this.#compactedTo[partition] = offset;
      this.#needsTombstones ||= compactedTo !== undefined;
    }
    this.#topic = known;
    this.meter.begin(ranges);
    const reading = { serdes: { key, value }, bufferBytes, signal: scope.signal };
    const indexed =
      keys !== undefined && !uncommitted && orderBy !== "time" && canUseIndex(known, keys.length)
        ? new IndexedBatches(replayByIndex(this.#cluster, known, ranges, { ...reading, keys }))
        : undefined;
    return { known, ranges, indexed };
  }

  #fetchStored(ranges: readonly PartitionRange[], size: BatchSize): BatchQueue<Key, Value> {
    const queue = this.#newQueue(size);
    for (const { partition, start, end } of ranges) {
      if (start === end) continue;
      this.#ends.set(partition, end);
      this.#addFeed(queue, partition);
    }
    return queue;
  }

  #fetchLive({ known, ranges }: Start<Key, Value>, size: BatchSize): BatchQueue<Key, Value> {
    const queue = this.#newQueue(size);
    const homes = known.keyIndex === "ready" ? homesOf(known, this.#options.keys) : undefined;
    for (const { partition, end } of ranges) {
      if (homes?.has(partition) === false) this.#passBatch(partition, end);
      else this.#addFeed(queue, partition);
    }
    return queue;
  }

  /**
   * Adds new partitions, and returns the queue to read from. There is none while a push has shown a
   * growth that the metadata lacks, because the push may have the records of moved keys.
   */
  #followGrowth(
    queue: BatchQueue<Key, Value>,
    size: BatchSize,
  ): BatchQueue<Key, Value> | undefined {
    const { orderBy, partitions } = this.#options;
    this.#addNewPartitions(queue);
    if (this.#isByTime || orderBy !== undefined || partitions !== undefined) return queue;
    if (this.#pushedCount > this.#positions.length) {
      // A closed client gets no metadata, so the wait would never end.
      this.check();
      const nowMs = this.#cluster.environment.clock.monotonicMs();
      this.#cluster.refreshIfOld(this.#known, nowMs, CHECK_PAUSE_MS);
      this.#hasNews = true;
      return undefined;
    }
    if (!this.#needsTimeOrder(size)) return queue;
    const read = [...this.feeds.keys()];
    this.#live = this.#newQueue(size);
    for (const partition of read) this.#addFeed(this.#live, partition);
    return this.#live;
  }

  /** Only their times tell the order of a key's records once the key has moved. */
  #needsTimeOrder({ maxWaitMs }: BatchSize): boolean {
    const { orderBy } = this.#options;
    if (orderBy !== undefined) return orderBy === "time";
    const { hasMovedKeys, keyIndex } = this.#known;
    // An index shows that no key has moved after all, and batches in time order do not fill.
    return hasMovedKeys && keyIndex !== "ready" && maxWaitMs === 0;
  }

  get #known(): KnownTopic {
    const known = this.#cluster.cache.topic(this.#options.topic) ?? this.#topic;
    return present(known, "the topic of a started reader");
  }

  #addNewPartitions(queue: BatchQueue<Key, Value>): void {
    this.#hasNews = false;
    const known = this.#cluster.cache.topic(this.#options.topic);
    if (known === undefined || this.#options.partitions !== undefined) return;
    this.checkRecreated();
    while (this.#positions.length < known.leaders.length) {
      this.#addFeed(queue, this.#positions.push(0) - 1);
    }
    this.#lookForPartitions(known);
  }

  /** Polls the metadata, but rarely while the brokers confirm the number of partitions. */
  #lookForPartitions(known: KnownTopic): void {
    const nowMs = this.#cluster.environment.clock.monotonicMs();
    if (nowMs - this.#checkedMs < CHECK_PAUSE_MS) return;
    this.#checkedMs = nowMs;
    const confirms = ({ state, partitionCount }: Feed): boolean =>
      state === "subscribed" && partitionCount === known.leaders.length;
    const isConfirmed = this.feeds.size > 0 && [...this.feeds.values()].every(confirms);
    this.#cluster.refreshIfOld(known, nowMs, isConfirmed ? undefined : LIVE_CHECK_MS);
  }

  #addFeed(queue: BatchQueue<Key, Value>, partition: number): void {
    const position = this.#positions[partition] ?? 0;
    const feed = queue.add(this.#options.topic, partition, position);
    if (this.#needsTombstones) feed.compactedTo = this.#compactedTo[partition] ?? 0;
    this.feeds.set(partition, feed);
  }

  /** A feed's beginning moves while it has read nothing, and when the cluster reaches level 12. */
  #noteCompactedTo({ partition, compactedTo }: Feed): void {
    if (compactedTo === undefined) return;
    this.#needsTombstones = true;
    if (compactedTo > 0) this.#compactedTo[partition] = compactedTo;
  }

  /** Replaces the previous queue, so that a reader never has two streams to one broker. */
  #newQueue(size: BatchSize): BatchQueue<Key, Value> {
    const { key, value, uncommitted = false, bufferBytes = BUFFER_BYTES_DEFAULT } = this.#options;
    this.check();
    this.#fetchScope?.close();
    this.feeds.clear();
    this.#ends.clear();
    this.#isByTime = this.#needsTimeOrder(size);
    this.#fetchScope = new Scope("replay", this.#cluster.environment.timers, this.scope);
    const queue: BatchQueue<Key, Value> = new BatchQueue({
      cluster: this.#cluster,
      scope: this.#fetchScope,
      bufferBytes,
      order: this.#isByTime ? "time" : "arrival",
      serdes: { key, value },
      isUncommitted: uncommitted,
      // One early record that is dated in the future moves a start by time back to that record.
      times: this.times && {
        fromMs: Math.max(this.times.fromMs, -1),
        toMs: Math.min(this.times.toMs, Number.MAX_SAFE_INTEGER),
      },
      endOf: ({ partition }) => this.#endOf(partition),
      onData: (feed) => {
        this.#hasNews = true;
        if (feed === undefined) return;
        this.#noteCompactedTo(feed);
        this.#pushedCount = Math.max(this.#pushedCount, feed.partitionCount ?? 0);
        if (feed.position >= this.#endOf(feed.partition)) queue.fetcher.finish(feed);
      },
      // Records or tombstones were deleted before they were read, which a reader must report.
      onOutOfRange: (_feed, error) =>
        queue.fail(isMissedTombstones(error) ? replayError(error, this.#options.from) : error),
    });
    this.#fetchScope.onClose(() => queue.wake());
    return queue;
  }

  /**
   * The records exist, so a long silence means that no broker serves them, unless an open
   * transaction explains it.
   */
  async #awaitStored(queue: BatchQueue<Key, Value>, size: BatchSize) {
    for (let leftMs = this.#cluster.timeLeft(); ;) {
      const batch = this.#take(queue, size);
      if (batch !== undefined) return batch;
      const unfinished = [...this.feeds.values()].filter(({ state }) => state !== "removed");
      if (unfinished.length === 0 && queue.isEmpty) return undefined;
      const waitMs = Math.max(1, Math.min(STORED_CHECK_MS, leftMs()));
      if (await this.#staysSilent(queue, waitMs)) {
        this.#checkDeleted();
        if (leftMs() > 0) continue;
        if (unfinished.some((feed) => feed.inbox.isEmpty && !isHeldUp(feed)))
          throw this.#timedOut();
      }
      leftMs = this.#cluster.timeLeft();
    }
  }

  /** The next fetched batch that has records. Passes the offsets that have none. */
  #take(queue: BatchQueue<Key, Value>, size: BatchSize): TopicBatch<Key, Value> | undefined {
    this.checkRecreated();
    const wantsHoles = this.#owner.wantsHoles === true && queue === this.#live;
    for (let batch; (batch = queue.take(this.meter.limit(size))) !== undefined;) {
      if (batch.count > 0 || wantsHoles) return batch;
      this.#passBatch(batch.feed.partition, batch.end);
    }
    return undefined;
  }

  /** Waits for a change. The timer counts as one, so that an idle reader collects no callbacks. */
  async #staysSilent(queue: BatchQueue<Key, Value>, forMs: number) {
    let isSilent = false;
    const timer = this.#cluster.environment.timers.after(forMs, () => {
      isSilent = true;
      queue.wake();
    });
    await queue.changed();
    timer.cancel();
    return isSilent;
  }

  #finishBatch(): void {
    const batch = this.#current;
    if (batch === undefined) return;
    this.#current = undefined;
    batch.release();
    this.#passBatch(batch.feed.partition, batch.end);
  }

  #passBatch(partition: number, end: number): void {
    const position = Math.min(end, this.#endOf(partition));
    this.pass(partition, position);
    this.meter.pass(partition, position);
  }

  #endOf(partition: number): number {
    return this.#ends.get(partition) ?? Infinity;
  }

  /** Throws when the topic was deleted and created again, because the new one has other records. */
  checkRecreated(): void {
    const known = this.#cluster.cache.topic(this.#options.topic) ?? this.#topic;
    if (known?.origin !== this.#topic?.origin) throw this.#topicGone("deleted and created again");
  }

  /**
   * Throws when the topic was deleted. Called only while waiting for data, because the batches that
   * are already fetched may be enough to finish a replay.
   */
  #checkDeleted(): void {
    this.checkRecreated();
    const { cache } = this.#cluster;
    const { topic } = this.#options;
    // The cache keeps a topic when a broker with older metadata does not know it.
    const isGone = cache.topic(topic) === undefined;
    if (!isGone || cache.topicError(topic)?.code !== "UNKNOWN_TOPIC_OR_PARTITION") return;
    throw this.#topicGone("deleted");
  }

  #topicGone(how: string): CodedError {
    const { topic } = this.#options;
    const message = `topic ${topic} was ${how} while it was ${this.#live ? "followed" : "replayed"}`;
    return new CodedError("UNKNOWN_TOPIC_OR_PARTITION", message, { details: { topic } });
  }

  #timedOut(): CodedError {
    const { topic } = this.#options;
    const feed = [...this.feeds.values()].find((one) => one.lastError?.code === "STORAGE_DAMAGED");
    const cause = feed?.lastError;
    return new CodedError(
      cause?.code ?? "REQUEST_TIMED_OUT",
      `the replay of ${topic} received nothing for ${this.#cluster.options.requestTimeoutMs} ms: ` +
        (cause ? `partition ${feed.partition}: ${cause.message}` : "are its brokers running?"),
      { details: { topic }, cause },
    );
  }
}
