import { CodedError } from "@stratalog/base";
import type { ConsumedBatch } from "../../core/consumed-batch.ts";
import { ConsumedRecord } from "../../core/consumed-record.ts";
import { fromPublicOffset, toPublicOffset } from "../../core/public-offset.ts";
import { publicResult } from "../../core/public-result.ts";
import { partitionName, type TopicPartition } from "../../core/topic-partition.ts";
import type { Cluster } from "../cluster.ts";
import { BatchQueue } from "../fetch/batch-queue.ts";
import type { Feed } from "../fetch/feed.ts";
import { listOffsets, offsetSpecOf } from "../list-offsets.ts";
import { Scope } from "../scope.ts";
import { takeOptions } from "../take-options.ts";
import { BatchSource } from "./batch-source.ts";
import { type CommitOffset, innerOffset, offsetAfter } from "./committer.ts";
import { ConsumerEvents, type ConsumerListener } from "./consumer-events.ts";
import {
  type ConsumerOffset,
  type OffsetCommit,
  type ConsumerOptions,
  type ConsumerPosition,
  type ConsumerSettings,
  consumerSettings,
  type SeekTime,
} from "./consumer-options.ts";
import { DeadLetterSink } from "./dead-letter-sink.ts";
import { CurrentDelivery } from "./current-delivery.ts";
import { HandlerRun } from "./handler-run.ts";
import { PartitionOwner } from "./partition-owner.ts";
import { PartitionTable } from "./partition-table.ts";
import { RecordLoop } from "./record-loop.ts";
import { RUN_OPTIONS, type RunOptions, runSettings } from "./run-options.ts";
import { isOfNewTopic, resetAfter, resetOffset } from "./start-offsets.ts";

const CLOSE_TIMEOUT_MS = 5_000;
/** Share of the close timeout for handlers; the last commit and the leave get the rest. */
const DRAIN_SHARE = 0.6;
/** Time in which a group revokes a deleted topic and assigns the recreated one. */
const REASSIGNMENT_MS = 2_000;

/**
 * Reads topics as a member of a group, or fixed partitions: by
 * `for await (const record of consumer)`, by `consumer.batches()`, or by `consumer.run`, which
 * calls a handler, concurrently and with retries. Use one of these at a time. In a loop a record is
 * done, and may be committed, when the loop requests the next one. Made by `Stratalog.consumer`.
 */
export class Consumer<Key = Uint8Array, Value = Uint8Array>
  implements AsyncIterable<ConsumedRecord<Key, Value>>, AsyncDisposable
{
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #settings: ConsumerSettings;
  readonly #signal: AbortSignal | undefined;
  readonly #queue: BatchQueue<Key, Value>;
  readonly #table: PartitionTable;
  readonly #delivery: CurrentDelivery;
  readonly #events = new ConsumerEvents();
  readonly #owner: PartitionOwner;
  readonly #source: BatchSource<Key, Value>;
  readonly #loop: RecordLoop<Key, Value>;
  #run: { readonly reader: HandlerRun<Key, Value>; readonly over: Promise<void> } | undefined;
  #closing: Promise<void> | undefined;

  constructor(cluster: Cluster, options: ConsumerOptions<Key, Value>) {
    this.#cluster = cluster;
    this.#settings = consumerSettings(options);
    this.#signal = options.signal;
    const settings = this.#settings;
    const scope = new Scope("consumer", cluster.environment.timers, cluster.scope);
    this.#scope = scope;
    const queue = new BatchQueue<Key, Value>({
      cluster,
      scope,
      bufferBytes: settings.bufferBytes,
      serdes: { key: options.key, value: options.value },
      endOf: () => Number.POSITIVE_INFINITY,
      onData: () => {},
      onOutOfRange: (feed, error) => void this.#reset(feed, error),
    });
    this.#queue = queue;
    const table = new PartitionTable(queue.fetcher);
    this.#table = table;
    this.#delivery = new CurrentDelivery(cluster.environment.clock);
    const owner = new PartitionOwner(cluster, {
      settings,
      scope,
      table,
      events: this.#events,
      reader: this.#delivery,
      wake: () => queue.wake(),
      fail: (error) => queue.fail(error),
    });
    this.#owner = owner;
    const commitsAhead = settings.commit === "before";
    const { environment } = cluster;
    this.#source = new BatchSource({ environment, queue, table, owner, commitsAhead });
    this.#loop = new RecordLoop({
      source: this.#source,
      table,
      delivery: this.#delivery,
      signal: this.#signal,
      isClosing: () => owner.isClosing,
      commitsAhead,
      check: () => this.#checkNoRun(),
    });
    scope.onClose(() => {
      table.abortAll(scope.closedError());
      queue.wake();
    });
  }

  /** Resolves when the consumer is closed, for whatever reason. */
  get closed(): Promise<void> {
    return this.#scope.closed;
  }

  /** The partitions that are assigned now. */
  get assignment(): readonly TopicPartition[] {
    return this.#table.partitions();
  }

  /** The position in each assigned partition. */
  get positions(): readonly ConsumerPosition[] {
    return this.#table.positions().map(({ topic, partition, delivered }) => {
      const lag = this.#table.lagOf({ topic, partition });
      return publicResult({
        topic,
        partition,
        offset: toPublicOffset(delivered),
        lag: lag === undefined ? undefined : toPublicOffset(lag),
      });
    });
  }

  /**
   * Calls `listener` when partitions are assigned or revoked, and waits for its promise. The reason
   * of "revoked" is "moved" after a rebalance, when all records that are done are committed, or
   * "lost" when another member may own the partitions already. Returns a function that removes the
   * listener.
   */
  on(event: "assigned" | "revoked", listener: ConsumerListener): () => void {
    return this.#events.on(event, listener);
  }

  [Symbol.asyncIterator](): AsyncIterator<ConsumedRecord<Key, Value>> {
    return this.#loop.records();
  }

  /**
   * The records in batches, as brokers send them: the fastest way. A batch is done when the loop
   * requests the next one.
   */
  batches(): AsyncGenerator<ConsumedBatch<Key, Value>, void, void> {
    return this.#loop.batches();
  }

  /**
   * Calls a handler for every record, up to `concurrency` at a time, in the order of `orderBy`. A
   * record is done when its handler has finished. A failed handler is retried; then the record is
   * copied to the dead-letter topic, or the run rejects with the handler's error. An offset is
   * committed only when all records before it are done. Resolves when the consumer closes, after
   * running handlers have finished.
   */
  run(options: RunOptions<Key, Value>): Promise<void> {
    const taken = takeOptions(RUN_OPTIONS, options, this.#cluster.environment.logger);
    const settings = runSettings(taken, this.#settings.commit);
    this.#checkNoRun();
    const { group } = this.#settings;
    const { deadLetter } = settings;
    const sink =
      deadLetter === undefined ? undefined : new DeadLetterSink(this.#cluster, deadLetter, group);
    const signals = [taken.signal, this.#signal].filter((each) => each !== undefined);
    const reader = new HandlerRun<Key, Value>({
      cluster: this.#cluster,
      scope: this.#scope,
      source: this.#source,
      table: this.#table,
      settings,
      handler: taken.handler,
      deadLetters: sink,
      signal: signals.length === 0 ? undefined : AbortSignal.any(signals),
    });
    this.#delivery.clear();
    this.#loop.release();
    this.#redeliver();
    this.#owner.reader = reader;
    const over = this.#runToEnd(reader, sink);
    this.#run = { reader, over };
    return over;
  }

  /**
   * Marks the current record as done, as requesting the next one does: call it before a `break`. In
   * a batch it marks the records that were read.
   */
  pass(): void {
    this.#delivery.completeRead();
  }

  /**
   * Aborts when the partition is no longer assigned or the consumer is closed, so that work on its
   * records no longer counts.
   */
  signalOf(partition: TopicPartition): AbortSignal {
    return this.#table.signalOf(partition);
  }

  /**
   * Commits offsets. Without an argument it commits every delivered record, including the current
   * one; in a batch only the records that were read, in a run only those that are done. With a
   * record it commits that record and all before it; with offsets, those. Rejects with
   * FENCED_MEMBER_EPOCH or UNKNOWN_MEMBER when another member owns the partition, and with
   * INVALID_REQUEST when a run has earlier records that are not done.
   */
  async commit(
    what?: ConsumedRecord<Key, Value> | readonly OffsetCommit[],
    options: { readonly signal?: AbortSignal } = {},
  ): Promise<void> {
    this.#scope.check(options.signal);
    const signal = options.signal ?? this.#scope.signal;
    const { committer } = this.#owner;
    if (committer === undefined) {
      throw new CodedError("INVALID_REQUEST", "a consumer without a group has nowhere to commit");
    }
    if (what === undefined) {
      this.#checkDelivery();
      this.#delivery.completeRead();
      const positions = this.#table
        .uncommitted()
        .filter(
          ({ topic, partition, passed: offset }) =>
            !this.#isCommittedAhead({ topic, partition, offset }),
        );
      await this.#scope.race(committer.commitPassed(positions, signal), options.signal);
      return;
    }
    const offsets = what instanceof ConsumedRecord ? [offsetAfter(what)] : what.map(innerOffset);
    if (what instanceof ConsumedRecord) {
      this.#checkOwned(what);
      if (offsets.some((each) => this.#isCommittedAhead(each))) return;
    }
    this.#run?.reader.check(offsets);
    for (const each of offsets) {
      const position = this.#table.get(each);
      if (position === undefined || each.offset > position.delivered) continue;
      // A periodic commit may be queued behind this one. It commits `passed`, the offset before
      // which all records are done, so an old value would undo this commit.
      position.passAtLeast(each.offset);
    }
    await this.#scope.race(committer.commit(offsets, signal), options.signal);
    for (const each of offsets) this.#table.get(each)?.markCommitted(each.offset);
  }

  /** Continues at another offset of an assigned partition. */
  seek(to: ConsumerOffset): void {
    this.#moveTo(to, fromPublicOffset(to.offset));
  }

  /**
   * Continues at the earliest record, at the end, or at the first record of a time or later, in the
   * given partitions or in all assigned ones.
   */
  async seekTo(
    point: "earliest" | "latest" | SeekTime,
    partitions: readonly TopicPartition[] = this.assignment,
  ): Promise<void> {
    const at = offsetSpecOf(point);
    const questions = partitions.map(({ topic, partition }) => ({ topic, partition, at }));
    const found = await listOffsets(this.#cluster, questions, this.#scope.signal);
    for (const each of found) this.#moveTo(each, each.offset);
  }

  /**
   * Stops reading the given partitions, or all assigned ones, until `resume`. A batch that a loop
   * is reading ends early; `resume` delivers its remaining records.
   */
  pause(partitions: readonly TopicPartition[] = this.assignment): void {
    for (const each of partitions) {
      this.#owner.reader.pause(partitionName(each));
      this.#table.pause(each);
    }
  }

  /** Continues paused partitions, or all assigned ones. Ignores those that are no longer assigned. */
  resume(partitions: readonly TopicPartition[] = this.assignment): void {
    for (const each of partitions) {
      if (this.#table.get(each) === undefined) continue;
      this.#table.resume(each);
      this.#owner.reader.resume(partitionName(each));
    }
  }

  /**
   * Ends the loop or the run, commits the records that are done, and leaves the group. Takes at
   * most about `timeoutMs` (default 5,000), whatever the brokers and the handlers do. Do not await
   * it in a handler, because it waits for the handlers.
   */
  close(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    this.#closing ??= this.#close(options.timeoutMs ?? CLOSE_TIMEOUT_MS);
    return this.#closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #runToEnd(reader: HandlerRun<Key, Value>, sink: DeadLetterSink | undefined): Promise<void> {
    try {
      await reader.run();
    } finally {
      this.#owner.reader = this.#delivery;
      this.#delivery.suspend();
      this.#run = undefined;
      this.#redeliver();
      await sink?.close();
    }
  }

  /** Delivers records again that an earlier loop or run did not finish. */
  #redeliver(): void {
    if (this.#settings.commit === "before") this.#table.passDelivered();
    this.#table.rewind("all");
  }

  #moveTo(partition: TopicPartition, offset: number): void {
    this.#owner.reader.drop(partitionName(partition));
    this.#table.seek(partition, offset);
  }

  /** Moves a partition whose offset is out of range to where the `reset` setting says. */
  async #reset(feed: Feed, error: CodedError): Promise<void> {
    const { topic, partition, position: gone } = feed;
    const reset = resetAfter(error, gone, this.#settings.reset);
    const isRecreated = isOfNewTopic(error);
    const isWanted = (): boolean =>
      this.#table.positionOf(feed) !== undefined && feed.state === "stopped";
    try {
      const isMember = this.#settings.assign === undefined;
      if (isMember && isRecreated) await this.#scope.sleep(REASSIGNMENT_MS);
      if (!isWanted()) return;
      const place = reset === "earliest" ? "its first record" : "its end";
      const message = `${error.message}${reset === "none" ? "" : `; reading goes on at ${place}`}`;
      this.#cluster.environment.logger.warn({ topic, partition, reset }, message);
      const rules = { reset, signal: this.#scope.signal, isWanted };
      const offset = await resetOffset(this.#cluster, feed, rules);
      if (offset === undefined) return;
      // `skip` keeps fetched records that are not done yet: the broker may have deleted them.
      const isBehind = (this.#table.positionOf(feed)?.passed ?? gone) < gone;
      if (isBehind && offset >= gone && !isRecreated) this.#queue.fetcher.skip(feed, offset);
      else this.#moveTo(feed, offset);
    } catch (failure) {
      if (this.#scope.isClosed) return;
      this.#queue.failAt(feed, reset === "none" ? error : CodedError.from(failure));
    }
  }

  #checkNoRun(): void {
    if (this.#run === undefined) return;
    throw new TypeError("a run reads this consumer: wait for its end, or make two consumers");
  }

  /** Whether `next` would undo a commit of the mode "before", which commits whole batches ahead. */
  #isCommittedAhead(next: CommitOffset): boolean {
    const committed = this.#table.get(next)?.committed ?? -1;
    return this.#settings.commit === "before" && next.offset < committed;
  }

  /** Throws when the current record's partition was revoked meanwhile. */
  #checkDelivery(): void {
    const { position } = this.#delivery;
    if (position !== undefined && this.#table.get(position) !== position) throw goneError(position);
  }

  #checkOwned(partition: TopicPartition): void {
    this.#checkDelivery();
    const isMember = this.#settings.assign === undefined;
    if (isMember && this.#table.get(partition) === undefined) throw goneError(partition);
  }

  async #close(timeoutMs: number): Promise<void> {
    const leave = async (): Promise<void> => {
      this.#owner.close();
      // The caller of `run` gets its error.
      const over = this.#run?.over.catch(() => {});
      await this.#scope.waitFor(over, timeoutMs * DRAIN_SHARE);
      await this.#owner.leave(timeoutMs);
    };
    await this.#scope.waitFor(leave(), timeoutMs);
    this.#scope.close();
  }
}

function goneError(partition: TopicPartition): CodedError {
  const key = partitionName(partition);
  return new CodedError("FENCED_MEMBER_EPOCH", `this consumer does not have ${key} any more`);
}
