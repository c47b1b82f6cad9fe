import { CodedError, isError } from "@stratalog/base";
import type { InferInputs, InputOf } from "../core/serdes/serde-types.ts";
import { takeOptions } from "../core/options/option-check.ts";
import { signalOptions } from "../core/options/call-options.ts";
import { drainShareOf, drainTimeOf } from "../runtime/core/close-times.ts";
import type { ConsumedBatch } from "../fetch/core/consumed-batch.ts";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import { fromPublicOffset, toPublicOffset } from "../core/public-offset.ts";
import { publicResult } from "../core/public-result.ts";
import type { TopicPartition } from "../core/topic-partition.ts";
import { onAbort } from "../runtime/abort-watch.ts";
import { type FunctionMark, markOfCaller, watchLoop } from "../runtime/function-marks.ts";
import { awaitClose, type RunningCode } from "../connection/await-close.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { BatchQueue } from "../fetch/batch-queue.ts";
import { BATCH_OPTIONS, type BatchOptions, batchSizeOf } from "../fetch/core/batch-size.ts";
import { offsetSpecOf } from "../connection/list-offsets.ts";
import { abortedError, Scope } from "../runtime/scope.ts";
import { type Closing, closeChecked, timeAfterDrain } from "../connection/shutdown.ts";
import { newTransform, type RunDependencies } from "../transactions/new-transform.ts";
import type { OffsetClaim, OffsetsToCommit } from "../groups/transactional-offsets.ts";
import { TRANSFORM_OPTIONS, type TransformOptions } from "../transactions/transform-options.ts";
import { abortGrace, type ClosedAsked } from "../groups/abort-grace.ts";
import { AskedCommits } from "../groups/asked-commits.ts";
import { BatchSource } from "../groups/batch-source.ts";
import { ConsumerEvents, type ConsumerListener } from "../groups/consumer-events.ts";
import {
  type ConsumerOffset,
  type OffsetCommit,
  type ConsumerOptions,
  type ConsumerPosition,
  type ConsumerSettings,
  consumerSettings,
  type SeekTime,
} from "../groups/consumer-options.ts";
import { consumerDependencies } from "../groups/consumer-dependencies.ts";
import { type ConsumerStatus, consumerStatus } from "../groups/consumer-status.ts";
import { DeadLetterSink } from "../groups/dead-letter-sink.ts";
import { CurrentDelivery } from "../groups/current-delivery.ts";
import { HandlerRun } from "../groups/handler-run.ts";
import { resetFeed } from "../groups/out-of-range.ts";
import type { PartitionOwner } from "../groups/partition-owner.ts";
import type { PartitionTable } from "../groups/partition-table.ts";
import type { ReadingControls } from "../groups/reading-controls.ts";
import { RecordLoop } from "../groups/record-loop.ts";
import { RUN_OPTIONS, type RunOptions, runSettings } from "../groups/run-options.ts";
import { startSpecOf } from "../groups/start-offsets.ts";

/** Without a `timeoutMs`, the time for the last commit and for leaving the group. */
const LEAVE_MS = 5_000;
const COMMIT_OPTIONS = signalOptions("commit");

interface Run<Key, Value> {
  readonly reader: HandlerRun<Key, Value>;
  readonly over: Promise<void>;
  readonly isTransform: boolean;
}

/**
 * Reads records as a member of a consumer group, or from fixed partitions. Created by
 * {@link Stratalog.consumer}.
 *
 * Read it in one way at a time: with `for await (const record of consumer)`, with `batches()`, or
 * with a handler that you pass to `run` or `transform`. In a loop, a record is done, and may be
 * committed, when the loop asks for the next one.
 */
export class Consumer<Key = Uint8Array, Value = Uint8Array, Null extends null = null>
  implements AsyncIterable<ConsumedRecord<Key, Value, Null>>, AsyncDisposable
{
  readonly #cluster: Cluster;
  readonly #scope: Scope;
  readonly #settings: ConsumerSettings;
  readonly #keySerde: ConsumerOptions<Key, Value>["key"];
  readonly #signal: AbortSignal | undefined;
  readonly #queue: BatchQueue<Key, Value>;
  readonly #table: PartitionTable;
  readonly #controls: ReadingControls;
  readonly #delivery: CurrentDelivery;
  readonly #events = new ConsumerEvents();
  readonly #owner: PartitionOwner;
  readonly #source: BatchSource<Key, Value>;
  readonly #loop: RecordLoop<Key, Value>;
  readonly #commits: AskedCommits;
  #run: Run<Key, Value> | undefined;
  /** The function that contains the latest loop. Undefined if the program calls `next` itself. */
  #loopMark: FunctionMark | undefined;
  #closing: Closing | undefined;
  /** Whether its signal has closed the consumer, and the application has not. */
  #isReleased = false;
  #closedAsked: ClosedAsked = "never";

  /** Use {@link Stratalog.consumer} instead of calling this. */
  constructor(cluster: Cluster, options: ConsumerOptions<Key, Value>, onClosed?: () => void) {
    this.#cluster = cluster;
    this.#settings = consumerSettings(options);
    this.#signal = options.signal;
    this.#keySerde = options.key;
    const settings = this.#settings;
    const scope = new Scope("consumer", cluster.environment.timers, cluster.scope);
    this.#scope = scope;
    void scope.closed.then(onClosed);
    const fetching = new Scope("consumer", cluster.environment.timers, scope);
    this.#delivery = new CurrentDelivery(cluster.environment.clock);
    const { queue, table, controls, owner } = consumerDependencies<Key, Value>(cluster, {
      settings,
      scope,
      fetching,
      serdes: { key: options.key, value: options.value },
      events: this.#events,
      reader: this.#delivery,
      onOutOfRange: (feed, error) => {
        const moveTo = controls.moveTo.bind(controls);
        const hasStates = owner.transform?.hasStates === true;
        void resetFeed(feed, error, { cluster, scope, settings, table, queue, moveTo, hasStates });
      },
    });
    this.#queue = queue;
    this.#table = table;
    this.#controls = controls;
    this.#owner = owner;
    const commitsAhead = settings.commit === "before";
    const { environment } = cluster;
    this.#source = new BatchSource({ environment, queue, table, owner, commitsAhead });
    this.#loop = this.#newLoop();
    this.#commits = new AskedCommits({
      scope,
      settings,
      table,
      delivery: this.#delivery,
      committer: owner.committer,
      checkDone: (offsets) => this.#run?.reader.check(offsets),
    });
    const release = (): void => void this.#release(fetching);
    if (this.#signal?.aborted === true) release();
    else if (this.#signal) scope.onClose(onAbort(this.#signal, release));
  }

  /**
   * Resolves when the consumer has closed, for any reason. Awaiting it after the consumer's signal
   * has aborted ends the wait for a last commit. Awaiting it earlier limits that wait to 3 seconds.
   */
  get closed(): Promise<void> {
    this.#closedAsked = this.#signal?.aborted === true ? "after-abort" : "before-abort";
    return this.#scope.closed;
  }

  /** The partitions that are currently assigned to this consumer. */
  get assignment(): readonly TopicPartition[] {
    return this.#table.partitions();
  }

  /**
   * Whether the consumer is connecting, running, paused, disconnected or closed, with the last
   * error. It sends no request, so a readiness probe can read it at any time.
   */
  get status(): ConsumerStatus {
    const { failure } = this.#source;
    return consumerStatus({
      cluster: this.#cluster,
      owner: this.#owner,
      feeds: this.#table.feeds(),
      hasFixedPartitions: this.#settings.assign !== undefined,
      isClosing: this.#owner.isClosing || this.#signal?.aborted === true,
      isPaused: this.#controls.isPaused,
      failure: failure === undefined || isError(failure) ? failure : CodedError.from(failure),
    });
  }

  /** The next offset and the lag in each assigned partition. */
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
   * Registers a listener for rebalances, and returns a function that removes it. The consumer waits
   * for the listener's promise.
   *
   * For "revoked", the reason is "moved" after an orderly handover, in which all done records were
   * committed. It is "lost" if another member may already own the partitions.
   */
  on(event: "assigned" | "revoked", listener: ConsumerListener): () => void {
    return this.#events.on(event, listener);
  }

  /** Iterates over the records one by one, until the consumer closes. */
  [Symbol.asyncIterator](): AsyncIterator<ConsumedRecord<Key, Value, Null>> {
    this.#loopMark = markOfCaller(Consumer.prototype[Symbol.asyncIterator]);
    return this.#loop.records() as AsyncIterator<ConsumedRecord<Key, Value, Null>>;
  }

  /**
   * Iterates over batches, each with records of one partition. This is the fastest way to read.
   * Pass `max` to get batches of that size, however the records were written. A batch is done when
   * the loop asks for the next one.
   *
   * @example
   * ```ts
   * for await (const batch of consumer.batches({ max: 500, maxWaitMs: 100 })) {
   *   // After a crash, records can arrive again, so the write must be idempotent.
   *   await upsertOrders([...batch].map((record) => record.json<Order>()));
   * }
   * ```
   */
  batches(options?: BatchOptions): AsyncGenerator<ConsumedBatch<Key, Value, Null>, void, void> {
    const size = batchSizeOf(takeOptions(BATCH_OPTIONS, options));
    this.#loopMark = undefined;
    const batches = watchLoop(this.#loop.batches(size), (mark) => (this.#loopMark = mark));
    return batches as AsyncGenerator<ConsumedBatch<Key, Value, Null>, void, void>;
  }

  /**
   * Calls a handler for every record, with up to `concurrency` calls at a time, in the order that
   * `orderBy` requires. An offset is committed only when all records before it are done.
   *
   * A handler that throws is retried. After the last attempt, the record is copied to the
   * dead-letter topic if `deadLetter` is set. Otherwise the run rejects with the handler's error.
   *
   * Resolves after the consumer has closed and the running handlers have finished.
   *
   * @example
   * ```ts
   * const consumer = log.consumer({ group: "billing", topics: ["orders"] });
   * await consumer.run({
   *   concurrency: 16,
   *   orderBy: "key",
   *   timeoutMs: 30_000,
   *   deadLetter: true,
   *   // A record can arrive again, so the handler must be idempotent.
   *   handler: (record, { signal }) => bill(record.json<Order>(), { signal }),
   * });
   * ```
   */
  run(options: RunOptions<Key, Value, Null>): Promise<void> {
    const taken = takeOptions(RUN_OPTIONS, options);
    this.#checkNoRun();
    const { handler } = taken as RunOptions<Key, Value>;
    const deps = this.#runDependencies(taken);
    const reader = new HandlerRun<Key, Value>({ ...deps, handler });
    return this.#start(reader, undefined, async () => {
      try {
        await reader.run();
      } finally {
        await deps.deadLetters?.close();
      }
    });
  }

  /**
   * Works like `run`, but also stores the records that the handler returns, exactly once. Results
   * and dead letters are committed in one transaction with the offsets of their input.
   *
   * After a crash or an abort, the handler is called again for uncommitted records, so its other
   * side effects may repeat. For totals and the like, use the option `states` instead of variables.
   * The consumer must be a member of a group.
   *
   * @example
   * ```ts
   * const consumer = log.consumer({ group: "invoicing", topics: ["orders"] });
   * await consumer.transform({
   *   handler: async (record) => {
   *     const invoice = await invoiceOf(record.json<Order>());
   *     return [{ topic: "invoices", key: record.key, value: invoice }];
   *   },
   * });
   * ```
   */
  transform<
    OutKey = unknown,
    OutValue = unknown,
    ValueIn = unknown,
    KeyIn = unknown,
    State = unknown,
  >(
    options: TransformOptions<
      Key,
      Value,
      OutKey,
      OutValue,
      Null,
      InputOf<ValueIn, OutValue>,
      InputOf<KeyIn, OutKey>,
      State
    > & { readonly producer?: InferInputs<ValueIn, KeyIn> },
  ): Promise<void> {
    const taken = takeOptions(TRANSFORM_OPTIONS, options);
    this.#checkNoRun();
    const { reader, transform } = newTransform(taken as TransformOptions<Key, Value>, {
      run: this.#runDependencies(taken),
      consumer: this.#settings,
      keySerde: this.#keySerde,
      owner: this.#owner,
      onDoubt: (error) => this.#queue.fail(error),
    });
    return this.#start(reader, transform, () => transform.run(reader));
  }

  /**
   * Marks the current record as done without committing it yet. Call this before you `break` out of
   * a loop. In a batch, it marks the records that you have iterated over.
   */
  pass(): void {
    this.#delivery.completeRead();
  }

  /**
   * Returns a signal that aborts when the consumer no longer has this partition, or closes. You can
   * pass a record as the partition.
   */
  signalOf(partition: TopicPartition): AbortSignal {
    return this.#table.signalOf(partition);
  }

  /**
   * Commits offsets for the consumer's group.
   *
   * Without an argument, it commits every delivered record, including the current one. In a batch,
   * that means the records you have iterated over, and in a run, the records that are done. With a
   * record, it commits that record and all earlier ones of its partition. With a list of offsets,
   * it commits exactly those.
   *
   * Rejects with FENCED_MEMBER_EPOCH or UNKNOWN_MEMBER if another member owns the partition, and
   * with INVALID_REQUEST if a run has earlier records that are not done, or if an offset passes
   * records of a batch that has ended early.
   */
  async commit(
    what?: ConsumedRecord<Key, Value> | readonly OffsetCommit[],
    options: { readonly signal?: AbortSignal | undefined } = {},
  ): Promise<void> {
    const { signal } = takeOptions(COMMIT_OPTIONS, options);
    if (this.#isReleased) {
      await this.#cluster.scope.race(this.closed, signal);
      return await this.#commits.commitAfterLeaving(what, signal);
    }
    this.#scope.check(signal);
    if (this.#run?.isTransform === true) {
      throw new CodedError("INVALID_REQUEST", "transform commits by itself, in its transactions");
    }
    if (what === undefined) this.#checkSeeks();
    await this.#commits.commit(what, signal);
  }

  /** @internal The offsets for `Transaction.commitOffsets`. */
  claimOffsets(what: OffsetsToCommit | undefined): OffsetClaim {
    if (!this.#isReleased) this.#scope.check();
    if (what === undefined) this.#checkSeeks();
    if (this.#run === undefined) return this.#commits.claim(what);
    const advice = "use a for await loop, or consumer.transform instead of run";
    throw new CodedError(
      "INVALID_REQUEST",
      `a transaction cannot commit the offsets of consumer.run: ${advice}`,
    );
  }

  /**
   * Continues reading an assigned partition at the given offset. Before the consumer has joined its
   * group, the call applies to its first assignment.
   */
  seek(to: ConsumerOffset): void {
    this.#controls.seek(to, fromPublicOffset(to.offset));
  }

  /**
   * Continues reading at the oldest record, at the end, or at the first record at or after a time.
   * It applies to the given partitions, or by default to all assigned ones. Before the consumer has
   * joined its group, the call applies to its first assignment, and does not wait for that.
   */
  async seekTo(
    point: "earliest" | "latest" | SeekTime,
    partitions?: readonly TopicPartition[],
  ): Promise<void> {
    await this.#controls.seekTo(startSpecOf(offsetSpecOf(point), this.#settings), partitions);
  }

  /**
   * Stops delivering records until `resume`. Without an argument it pauses the whole consumer,
   * including partitions that arrive later. With a list it pauses those partitions for as long as
   * they stay assigned.
   *
   * A batch that a loop is reading ends early, and its remaining records are delivered after
   * `resume`. With `whole` batches, the pause begins after the current batch instead.
   */
  pause(partitions?: readonly TopicPartition[]): void {
    this.#controls.pause(partitions);
  }

  /**
   * Ends all pauses, or those of the given partitions. Either way, further partitions no longer
   * arrive paused. Partitions that are no longer assigned are ignored.
   */
  resume(partitions?: readonly TopicPartition[]): void {
    this.#controls.resume(partitions);
  }

  /**
   * Ends the loop or the run, commits the records that are done, and leaves the group.
   *
   * Running handlers and a loop's body get 25 seconds, or the run's `drainTimeoutMs`. The last
   * commit then gets 5 more. With `timeoutMs`, the call takes at most about that long, even if the
   * brokers are down, and handlers may use all but its last second.
   *
   * A handler or loop that awaits this call does not wait for itself. The consumer then closes when
   * that record is finished.
   */
  close(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    this.#isReleased = false;
    return closeChecked(options, (timeoutMs) =>
      awaitClose(this.#cluster, this, { closed: this.#close(timeoutMs).closed, timeoutMs }),
    );
  }

  /** @internal Begins to close, and resolves when the application works on no record. */
  drain(timeoutMs: number | undefined): Promise<void> {
    return this.#close(timeoutMs).drained;
  }

  /** @internal The handlers or the loop that a close waits for. */
  running(): readonly RunningCode[] {
    if (this.#run !== undefined) return [this.#run.reader.running];
    const delivery = this.#delivery;
    const endIfDone = (): boolean => {
      if (delivery.position === undefined) delivery.suspend();
      return !delivery.isInBody;
    };
    const mark = this.#loopMark;
    // Without a loop, nothing tells when the code after a commit has ended.
    const isBusy = delivery.isInBody && (mark !== undefined || delivery.position !== undefined);
    return [{ count: isBusy ? 1 : 0, mark, endIfDone }];
  }

  /** @internal Commits the records that are done. */
  storeDone(): Promise<void> {
    return this.#owner.commitDone();
  }

  /** Calls `close` at the end of an `await using` block. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #newLoop(): RecordLoop<Key, Value> {
    const owner = this.#owner;
    return new RecordLoop({
      source: this.#source,
      table: this.#table,
      delivery: this.#delivery,
      signal: this.#signal,
      isClosing: () => owner.isClosing,
      commitsAhead: this.#settings.commit === "before",
      isReleased: () => this.#isReleased,
      check: () => {
        this.#checkNoRun();
        owner.transform = undefined;
      },
    });
  }

  #runDependencies(options: Omit<RunOptions<Key, Value>, "handler">): RunDependencies<Key, Value> {
    const cluster = this.#cluster;
    const { commit, group } = this.#settings;
    const settings = runSettings(options, commit);
    const { deadLetter } = settings;
    const signals = [options.signal, this.#signal].filter((each) => each !== undefined);
    return {
      cluster,
      group,
      scope: this.#scope,
      source: this.#source,
      table: this.#table,
      settings,
      deadLetters:
        deadLetter &&
        new DeadLetterSink(cluster, deadLetter, { group, signal: this.#scope.signal }),
      signal: signals.length === 0 ? undefined : AbortSignal.any(signals),
    };
  }

  /** Makes `reader` the consumer's reader until `run` has ended. */
  #start(
    reader: HandlerRun<Key, Value>,
    transform: PartitionOwner["transform"],
    run: () => Promise<void>,
  ): Promise<void> {
    if (this.#isReleased) return Promise.reject(abortedError(this.#signal));
    this.#delivery.clear();
    this.#loop.release();
    this.#redeliver();
    this.#owner.reader = reader;
    this.#owner.transform = transform;
    this.#source.failure = undefined;
    const running = run();
    running.catch((error: unknown) => (this.#source.failure = error));
    const over = running.finally(() => {
      this.#owner.reader = this.#delivery;
      this.#delivery.suspend();
      this.#run = undefined;
      this.#redeliver();
    });
    this.#run = { reader, over, isTransform: transform !== undefined };
    return over;
  }

  /** Delivers records again that an earlier loop or run did not finish. */
  #redeliver(): void {
    if (this.#settings.commit === "before") this.#table.passDelivered();
    this.#table.rewind("all");
  }

  /** A consumer applies its seeks only when it is read, so this commit would store nothing. */
  #checkSeeks(): void {
    if (this.#owner.hasBegun || !this.#controls.hasEarlySeeks) return;
    throw new CodedError(
      "INVALID_REQUEST",
      "a seek is neither applied nor committed until the consumer is read and gets partitions: " +
        "to move a group without reading, use admin.resetOffsets",
    );
  }

  #checkNoRun(): void {
    if (this.#run === undefined) return;
    throw new TypeError(
      "this consumer is already running a handler: wait until that run ends, " +
        "or create a second consumer",
    );
  }

  /** Closes the consumer because its signal has aborted, after which it can never be read again. */
  async #release(fetching: Scope): Promise<void> {
    fetching.close();
    await Promise.allSettled([this.#run?.over]);
    const deps = { table: this.#table, delivery: this.#delivery, owner: this.#owner };
    const closedAsked = (): ClosedAsked => this.#closedAsked;
    await abortGrace({ ...deps, closedAsked, scope: this.#scope, settings: this.#settings }).catch(
      () => {
        // The application has closed the consumer meanwhile.
      },
    );
    if (this.#closing !== undefined || this.#scope.isClosed) return;
    this.#isReleased = true;
    // A loop has had its time.
    this.#delivery.suspend();
    // A later call of `close` reports a failure.
    await Promise.allSettled([this.#close(undefined).closed]);
  }

  /** A further close with a `timeoutMs` runs beside the first, and the earlier deadline counts. */
  #close(timeoutMs: number | undefined): Closing {
    const first = this.#closing;
    if (first !== undefined && timeoutMs === undefined) return first;
    const [scope, owner, run] = [this.#scope, this.#owner, this.#run];
    const drainMs = drainTimeOf(timeoutMs, run?.reader.drainTimeoutMs);
    const leftMs = timeAfterDrain(this.#cluster, timeoutMs, LEAVE_MS);
    owner.close();
    const handled = run?.reader.endWithin(drainMs) ?? this.#endLoopWithin(drainMs);
    // The process may be killed before its handlers have finished.
    if (first === undefined) {
      void scope.waitFor(scope.closed, 0).then(() => {
        if (this.running().some(({ count }) => count > 0)) owner.giveUpIdle(drainMs);
        return owner.commitDone();
      });
    }
    // The caller of `run` gets its error. A transform commits once more after its last handler.
    const over = Promise.allSettled([run?.over]);
    const drained = handled.then(() => scope.waitFor(over, drainShareOf(leftMs())));
    const closed = drained
      .then(() => scope.waitFor(first?.closed ?? owner.leave(leftMs()), leftMs()))
      .then(() => scope.close());
    this.#closing = { drained, closed };
    return this.#closing;
  }

  async #endLoopWithin(drainMs: number): Promise<void> {
    const isBusy = (): boolean => this.#run === undefined && this.running()[0]?.count === 1;
    await this.#scope.waitFor(this.#delivery.waitWhile(isBusy), drainMs);
    if (!isBusy()) return;
    this.#delivery.suspend();
    const { group } = this.#settings;
    this.#cluster.environment.logger.warn(
      { group },
      `a consumer closes while its loop has not come back after ${Math.round(drainMs)} ms. Pass a ` +
        "longer timeoutMs to close(), or call return() on an iterator that you no longer read",
    );
  }
}
