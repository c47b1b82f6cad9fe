import { CodedError, type Timer } from "@stratalog/base";
import { retryDelayMs } from "../handlers/core/retry-policy.ts";
import { partitionName } from "../core/topic-partition.ts";
import { MERGE_LOOKAHEAD } from "./core/join-merge.ts";
import { UnpackLimit } from "./core/unpack-limit.ts";
import { WorkScheduler } from "./core/work-scheduler.ts";
import type { RunningCode } from "../connection/await-close.ts";
import type { Cluster } from "../connection/cluster.ts";
import { FailureLog } from "../handlers/failure-log.ts";
import { DRAIN_MS_DEFAULT } from "../runtime/core/close-times.ts";
import type { Scope } from "../runtime/scope.ts";
import type { BatchSource, OwnedBatch } from "./batch-source.ts";
import type { CommitOffset } from "./committer.ts";
import type { DeadLetterSender } from "./dead-letter-sink.ts";
import { HandlerCalls, type RecordWork } from "./handler-calls.ts";
import { JoinScheduler, type JoinSettings } from "./join-scheduler.ts";
import type { PartitionReader } from "./partition-reader.ts";
import type { PartitionTable } from "./partition-table.ts";
import type { ResultSink } from "./result-sink.ts";
import {
  type FillLevel,
  type HandledRecord,
  recordWording,
  PartitionRun,
} from "./partition-run.ts";
import type { RecordHandler, RunSettings } from "./run-options.ts";
import {
  pauseStuckPartitions,
  resumeIfUnstuck,
  STUCK_MS,
  warnOfRunningHandlers,
} from "./stuck-partitions.ts";

/** The dependencies and settings of a run. */
export interface HandlerRunOptions<Key, Value> {
  readonly cluster: Cluster;
  readonly group: string | undefined;
  readonly scope: Scope;
  readonly source: BatchSource<Key, Value>;
  readonly table: PartitionTable;
  readonly settings: RunSettings;
  readonly handler: RecordHandler<Key, Value>;
  /** What its `send` resolves with is the record's result. */
  readonly deadLetters: DeadLetterSender | undefined;
  readonly results?: ResultSink;
  /** The topics to join. Their records run in the order of time, and `orderBy` is ignored. */
  readonly join?: JoinSettings | undefined;
  /** Ends the run. */
  readonly signal: AbortSignal | undefined;
}

/** How long handlers get by default in a rebalance, during which their partition stands still. */
const HANDOVER_MS = 10_000;

/**
 * Calls a handler for every record of a consumer's partitions, several at a time, in the configured
 * order. Each partition has a `PartitionRun`, which holds its fetched batches and a window of the
 * records being handled; a "work" is one such record. Invariant: every record before a partition's
 * `passed` offset is done, so that offset may be committed.
 */
export class HandlerRun<Key, Value> implements PartitionReader {
  readonly #cluster: Cluster;
  readonly #options: HandlerRunOptions<Key, Value>;
  readonly #scheduler: WorkScheduler<HandledRecord<Key, Value>>;
  /** The same scheduler, if the run joins its topics. */
  readonly #joins: JoinScheduler<Key, Value> | undefined;
  readonly #limit: UnpackLimit;
  readonly #calls: HandlerCalls<Key, Value>;
  /** Logs the errors that end up neither in a dead letter nor in the rejection of the run. */
  readonly #failures: FailureLog<HandledRecord<Key, Value>>;
  readonly #partitionRuns = new Map<string, PartitionRun<Key, Value>>();
  /** Timers of the records that wait for a retry. */
  readonly #backoffs = new Map<RecordWork<Key, Value>, Timer>();
  /** Aborts when the run starts no more handlers. */
  readonly #stop = new AbortController();
  /** Milliseconds that running handlers get, once the consumer closes. */
  #closeMs: number | undefined;
  /** Resolves when the time of a close is over. */
  readonly #timeIsUp = Promise.withResolvers<void>();
  /** Resolves at the end of `run`. Undefined until that has begun. */
  #finished: PromiseWithResolvers<void> | undefined;
  /**
   * Whether a handler gets its record's bytes as views. A transfer of those must not hit a record
   * that is running or done out of order, or whose bytes a dead letter or a result still needs.
   */
  readonly #lendsBytes: boolean;
  #failure: unknown;
  /** Repeats `#stop.signal.aborted`, whose getter is too slow to call for each record. */
  #isStopped = false;
  #isStarting = false;
  #idle: PromiseWithResolvers<void> | undefined;
  #stuckTimer: Timer | undefined;

  constructor(options: HandlerRunOptions<Key, Value>) {
    this.#cluster = options.cluster;
    this.#options = options;
    this.#stop.signal.addEventListener("abort", () => (this.#isStopped = true));
    const isSequential =
      options.settings.concurrency === 1 && options.settings.orderBy === "partition";
    this.#lendsBytes =
      isSequential && options.deadLetters === undefined && options.results === undefined;
    this.#joins = options.join && this.#newJoinScheduler(options.join);
    this.#scheduler = this.#joins ?? new WorkScheduler(options.settings.concurrency);
    this.#limit = new UnpackLimit({
      budget: () => options.source.unpackBudget,
      partitionOf: (name) => this.#partitionRuns.get(name),
      hasIdleHandler: () => this.#scheduler.isStarved,
      wouldHaveIdleHandler: (heldBytes) =>
        this.#scheduler.isStarvedWithOnly(({ item }) => item.partitionRun.heldBytes > heldBytes),
    });
    this.#failures = new FailureLog(recordWording(), options.cluster.environment);
    this.#calls = new HandlerCalls({
      cluster: options.cluster,
      group: options.group,
      handler: options.handler,
      timeoutMs: options.settings.timeoutMs,
      onDone: (work, result) => this.#onDone(work, result),
      onFailed: (work, error) => this.#onFailed(work, error),
    });
  }

  /** The run's option of that name, if it was set. */
  get drainTimeoutMs(): number | undefined {
    return this.#options.settings.drainTimeoutMs;
  }

  get running(): RunningCode {
    const { drainTimeoutMs } = this;
    return { count: this.#scheduler.running.length, mark: this.#calls.mark, drainTimeoutMs };
  }

  /** Resolves when the handlers of a closing consumer have finished, or aborts them at `drainMs`. */
  async endWithin(drainMs: number): Promise<void> {
    this.#closeMs = drainMs;
    await this.#options.scope.waitFor(this.#finished?.promise, drainMs);
    this.#timeIsUp.resolve();
  }

  /** Runs until the consumer closes, the signal aborts, or a record fails permanently. */
  async run(): Promise<void> {
    const { source, signal } = this.#options;
    this.#finished = Promise.withResolvers();
    this.#watchStuck();
    const onAbort = (): void => this.#stop.abort();
    signal?.addEventListener("abort", onAbort, { once: true });
    source.unpackOnly((feed) => this.#limit.admits(feed));
    if (this.#joins !== undefined) source.shareEvenly();
    try {
      if (signal?.aborted === true) onAbort();
      for (;;) {
        const taken = source.take(this.#stop.signal) ?? (await source.next(this.#stop.signal));
        if (taken === undefined) break;
        this.#addBatch(taken);
      }
    } catch (error) {
      // After a stop this error is only its consequence; `#failure` or the signal has the cause.
      if (!this.#isStopped) this.fail(error);
    } finally {
      signal?.removeEventListener("abort", onAbort);
      source.unpackOnly(undefined);
    }
    await this.finish();
    this.#finished.resolve();
    if (this.#failure !== undefined) throw this.#failure;
    if (signal?.aborted === true) this.#options.scope.check(signal);
  }

  /** Starts no more handlers. Resolves when the running ones have finished or were aborted. */
  async finish(): Promise<void> {
    this.#stop.abort();
    this.#stuckTimer?.cancel();
    await this.drain(
      new Set(this.#partitionRuns.keys()),
      this.#failure === undefined ? "all" : "running",
    );
    for (const timer of this.#backoffs.values()) timer.cancel();
    this.#backoffs.clear();
    this.#calls.stop();
    this.#failures.close();
  }

  /**
   * Ends the work on partitions that the consumer gives up. "all" still runs records before the
   * last started one, and pending retries, unless they are paused and the run goes on; "running"
   * only waits for handlers that run. Handlers that take longer than `drainTimeoutMs` are aborted.
   */
  async drain(keys: ReadonlySet<string>, which: "all" | "running" = "all"): Promise<void> {
    const partitionRuns = [...keys].flatMap((key) => this.#partitionRuns.get(key) ?? []);
    for (const partitionRun of partitionRuns) {
      partitionRun.beginLeaving(
        which === "all" && (this.#isStopped || !partitionRun.window.isPaused),
      );
      this.#scheduler.unpause(partitionRun.window);
      partitionRun.passDoneRecords();
    }
    // Pending retries run at once, as this consumer's last attempt.
    for (const work of this.#backoffs.keys())
      if (work.item.partitionRun.isLeaving) this.#retryNow(work);
    this.proceed();
    const idle = Promise.all(partitionRuns.map((partitionRun) => partitionRun.whenIdle()));
    const defaultMs = this.#isStopped ? DRAIN_MS_DEFAULT : HANDOVER_MS;
    const drainMs = (): number => this.#closeMs ?? this.drainTimeoutMs ?? defaultMs;
    const done = Promise.all([idle, this.#options.results?.drain(this.#isStopped ? "all" : keys)]);
    await this.#options.scope.waitFor(Promise.race([done, this.#timeIsUp.promise]), drainMs());
    warnOfRunningHandlers(this.#cluster.environment.logger, partitionRuns, drainMs());
    for (const partitionRun of partitionRuns.filter(({ isDiscarded }) => !isDiscarded)) {
      partitionRun.abort(
        new CodedError(
          "ABORTED",
          `the consumer is giving up ${partitionName(partitionRun.position)}`,
        ),
      );
      partitionRun.window.abandon();
      partitionRun.passDoneRecords();
    }
    // A run's end does not wait for handlers that ignore their signal. A revocation does, because a
    // partition must have one owner at a time.
    if (!this.#isStopped) await idle;
    for (const partitionRun of partitionRuns)
      this.#removePartitionRun(
        partitionRun,
        () => !partitionRun.isDiscarded && partitionRun.retire(),
      );
  }

  isBusyWith(key: string): boolean {
    return this.#partitionRuns.get(key)?.isBusy === true;
  }

  drop(key: string): void {
    const partitionRun = this.#partitionRuns.get(key);
    if (partitionRun !== undefined)
      this.#removePartitionRun(partitionRun, () => partitionRun.discard());
  }

  lose(key: string): void {
    const partitionRun = this.#partitionRuns.get(key);
    partitionRun?.abort(new CodedError("ABORTED", `${key} is no longer assigned to this consumer`));
    this.drop(key);
  }

  pause(key: string): void {
    const partitionRun = this.#partitionRuns.get(key);
    if (partitionRun === undefined) return;
    // Records in the window need no second fetch after the pause.
    this.#fill(partitionRun, "full");
    this.#scheduler.pause(partitionRun.window);
    partitionRun.dropWaiting();
  }

  resume(key: string): void {
    const partitionRun = this.#partitionRuns.get(key);
    if (partitionRun === undefined) return;
    this.#scheduler.unpause(partitionRun.window);
    // The records in work may have finished during the pause, so that no event would continue the
    // partition.
    this.#fill(partitionRun);
    this.proceed();
  }

  /** How long the oldest running handler has run; 0 without one. */
  busyMs(): number {
    const nowMs = this.#nowMs();
    let oldestMs = nowMs;
    for (const { item } of this.#scheduler.running) {
      if (!item.partitionRun.isDiscarded) oldestMs = Math.min(oldestMs, item.startedMs);
    }
    return nowMs - oldestMs;
  }

  async idle(): Promise<void> {
    while (this.#scheduler.running.length > 0) {
      this.#idle ??= Promise.withResolvers<void>();
      await this.#idle.promise;
    }
  }

  /** Throws INVALID_REQUEST for a commit past a record that is not done. */
  check(offsets: readonly CommitOffset[]): void {
    for (const { topic, partition, offset } of offsets) {
      const partitionRun = this.#partitionRuns.get(partitionName({ topic, partition }));
      if (partitionRun === undefined || partitionRun.window.isDoneUpTo(offset - 1)) continue;
      throw new CodedError(
        "INVALID_REQUEST",
        `${topic}/${partition} is done up to ${partitionRun.window.doneTo}; offset ${offset} would skip ` +
          "records whose handlers have not finished",
      );
    }
  }

  #newJoinScheduler(join: JoinSettings): JoinScheduler<Key, Value> {
    const { cluster, scope, table, settings } = this.#options;
    return new JoinScheduler({
      ...join,
      cluster,
      scope,
      table,
      concurrency: settings.concurrency,
      signal: this.#stop.signal,
      onAnswers: () => this.proceed(),
      onFailure: (error) => this.fail(error),
    });
  }

  #addBatch(taken: OwnedBatch<Key, Value>): void {
    const partitionRun = this.#partitionRunOf(taken);
    this.#joins?.onBatch(taken.position);
    partitionRun.addBatch(taken.batch);
    this.#fill(partitionRun);
    this.proceed();
  }

  #partitionRunOf({ position }: OwnedBatch<Key, Value>): PartitionRun<Key, Value> {
    const key = partitionName(position);
    const known = this.#partitionRuns.get(key);
    if (known?.position === position) return known;
    const { settings, table, results, join } = this.#options;
    const partitionRun = new PartitionRun<Key, Value>({
      position,
      order: join === undefined ? settings.orderBy : "partition",
      lookahead: join && MERGE_LOOKAHEAD,
      readAhead: settings.readAhead,
      limit: this.#limit,
      owned: table.signalOf(position),
      results,
    });
    this.#partitionRuns.set(key, partitionRun);
    results?.begin(position);
    return partitionRun;
  }

  /** Fills a partition's window with records. A record that cannot be read ends the run. */
  #fill(partitionRun: PartitionRun<Key, Value>, level: FillLevel = "needed"): void {
    if (this.#isStopped || partitionRun.window.isPaused) return;
    try {
      for (
        let work = partitionRun.admitNext(level);
        work !== undefined;
        work = partitionRun.admitNext(level)
      ) {
        this.#scheduler.offer(work);
      }
    } catch (error) {
      this.fail(error);
      return;
    }
    partitionRun.passDoneRecords();
    resumeIfUnstuck(partitionRun, this.#options.table);
  }

  /**
   * Starts every handler that may run. Synchronous handlers finish inside this loop, so it must not
   * be entered again.
   */
  proceed(): void {
    if (!this.#isStarting) this.#startHandlers();
  }

  /** Separate, because V8 allocates the context of a closure even for a call that returns early. */
  #startHandlers(): void {
    this.#isStarting = true;
    const { source, results } = this.#options;
    let nowMs: number | undefined;
    while (results?.isFull !== true) {
      const work = this.#scheduler.next();
      if (work === undefined) break;
      const { batch } = work.item.batch;
      if (batch.isDetached) {
        this.#fetchAgain(work);
        continue;
      }
      if (this.#lendsBytes) batch.lend(work.offset);
      this.#calls.call(work, nowMs ?? this.#nowMs());
      nowMs = this.#nowMs();
      if (!source.yielder.isDueAt(nowMs)) continue;
      void source.yielder.yield().finally(() => this.#startHandlers());
      return;
    }
    this.#isStarting = false;
    if (this.#limit.reopens()) source.wake();
  }

  /** Starts a partition again at a record whose bytes an earlier handler has transferred. */
  #fetchAgain(work: RecordWork<Key, Value>): void {
    const { partitionRun, batch: held } = work.item;
    const { position } = partitionRun;
    this.#scheduler.discard(work);
    partitionRun.passDoneRecords();
    if (partitionRun.isLeaving || partitionRun.isOver) return;
    this.drop(partitionName(position));
    position.moveTo(position.passed);
    held.batch.refetchFrom(position.passed);
  }

  #onDone(work: RecordWork<Key, Value>, result: unknown): void {
    const { partitionRun, batch } = work.item;
    // The handler's signal has aborted, so the handler may have stopped early.
    if (partitionRun.isOver) {
      this.#leaveUndone(work);
      return;
    }
    const { results } = this.#options;
    if (results !== undefined) work.item.result = results.finish(work.item.record, result);
    this.#scheduler.finish(work);
    partitionRun.finishRecord(batch);
    this.#afterWork(partitionRun);
  }

  #onFailed(work: RecordWork<Key, Value>, error: unknown): void {
    const { partitionRun, record, attempts } = work.item;
    const { settings, deadLetters } = this.#options;
    // The outcome does not count any more.
    if (partitionRun.isOver || this.#failure !== undefined) {
      if (!partitionRun.isOver) this.#failures.note(work.item, "has failed", error);
      this.#leaveUndone(work);
      return;
    }
    const { random } = this.#cluster.environment;
    let delayMs: number | undefined;
    try {
      delayMs = retryDelayMs(settings.retry, { attempt: attempts, error }, random);
    } catch (thrown) {
      // The application's `retriable` threw, so the record's fate is unknown and the run ends.
      this.#failures.note(work.item, "has failed", error);
      this.#giveUp(work, thrown);
      return;
    }
    if (delayMs !== undefined) {
      this.#failures.note(work.item, "has failed", error);
      if (partitionRun.isLeaving) this.#leaveUndone(work);
      else this.#retryAfter(work, delayMs);
      return;
    }
    if (deadLetters === undefined) {
      this.#giveUp(work, error);
      return;
    }
    // Storing the dead letter does not count as the handler's time.
    work.item.startedMs = Number.POSITIVE_INFINITY;
    deadLetters.send(record, { error, attempts }).then(
      (result) => this.#onDone(work, result),
      (failure: unknown) => this.#giveUp(work, failure),
    );
  }

  #retryAfter(work: RecordWork<Key, Value>, delayMs: number): void {
    this.#scheduler.suspend(work);
    const again = (): void => {
      this.#retryNow(work);
      this.proceed();
    };
    this.#backoffs.set(work, this.#cluster.environment.timers.after(delayMs, again));
    this.proceed();
  }

  #retryNow(work: RecordWork<Key, Value>): void {
    this.#backoffs.get(work)?.cancel();
    this.#backoffs.delete(work);
    this.#scheduler.resume(work);
  }

  /** Leaves a record for the partition's next owner. */
  #leaveUndone(work: RecordWork<Key, Value>): void {
    this.#scheduler.discard(work);
    this.#afterWork(work.item.partitionRun);
  }

  /** The record failed permanently, so the run ends and no commit passes it. */
  #giveUp(work: RecordWork<Key, Value>, error: unknown): void {
    if (!work.item.partitionRun.isOver)
      this.fail(error ?? new Error("a handler failed without an error"));
    this.#leaveUndone(work);
  }

  /** Ends the run with an error. */
  fail(error: unknown): void {
    this.#failure ??= error;
    this.#stop.abort();
    for (const partitionRun of this.#partitionRuns.values()) partitionRun.window.abandon();
  }

  /** Refills the partition's window and starts further handlers after one has ended. */
  #afterWork(partitionRun: PartitionRun<Key, Value>): void {
    if (!partitionRun.isDiscarded) {
      partitionRun.passDoneRecords();
      this.#fill(partitionRun);
    }
    if (this.#scheduler.running.length === 0) {
      this.#idle?.resolve();
      this.#idle = undefined;
    }
    this.proceed();
  }

  #removePartitionRun(partitionRun: PartitionRun<Key, Value>, end: () => unknown): void {
    const key = partitionName(partitionRun.position);
    if (this.#partitionRuns.get(key) === partitionRun) {
      this.#partitionRuns.delete(key);
      this.#joins?.onRemoved(partitionRun.position);
    }
    const { table } = this.#options;
    const isOurs = table.get(partitionRun.position) === partitionRun.position;
    if (partitionRun.isStuck && isOurs) table.resume(partitionRun.position, "run");
    end();
  }

  #watchStuck(): void {
    this.#stuckTimer = this.#cluster.environment.timers.after(STUCK_MS, () => this.#watchStuck());
    // In the even fetch buffer of a join, a partition that waits takes no room from the others.
    if (this.#joins !== undefined) {
      this.#joins.watch();
      this.proceed();
      return;
    }
    pauseStuckPartitions(this.#partitionRuns.values(), this.#options.table, (partitionRun) =>
      this.#fill(partitionRun, "full"),
    );
  }

  #nowMs(): number {
    return this.#cluster.environment.clock.monotonicMs();
  }
}
