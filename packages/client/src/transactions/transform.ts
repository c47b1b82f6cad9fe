import { CodedError, type ErrorCode, present } from "@stratalog/base";
import { backoffMs, RETRY_BACKOFF } from "../connection/core/backoff.ts";
import type { PartitionPosition } from "../groups/core/positions.ts";
import { partitionName } from "../core/topic-partition.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import type { Committer } from "../groups/committer.ts";
import type { ConsumerStatus } from "../groups/consumer-status.ts";
import type { PartitionTable } from "../groups/partition-table.ts";
import type { ResultSink } from "../groups/result-sink.ts";
import { fetchStored } from "../groups/start-offsets.ts";
import { RecordProducer } from "../produce/record-producer.ts";
import type { ProducerOptions } from "../produce/producer-options.ts";
import type { Scope } from "../runtime/scope.ts";
import { BlockWatch } from "./block-watch.ts";
import type { DeadlineWatch } from "./deadline-watch.ts";
import type { ExpirySink } from "./expiry-runner.ts";
import type { StateParts } from "./new-states.ts";
import { OutputBuffer, type Outputs } from "./output-buffer.ts";
import { type Blame, OutputWriter } from "./output-writer.ts";
import type { RunningTransaction } from "./running-transaction.ts";
import type { StatePartition } from "./state-partition.ts";
import type { RecordEffects } from "./stateful-handler.ts";
import { TransactionRunner } from "./transaction-runner.ts";

/** The run of handlers whose results a transform sends. */
interface Handlers {
  run(): Promise<void>;
  /** Starts the handlers that a full buffer has held back. */
  proceed(): void;
  /** Zero while no handler runs. */
  busyMs(): number;
  lose(name: string): void;
  fail(error: unknown): void;
}

/** The dependencies and settings of a transform. */
export interface TransformDependencies {
  readonly scope: Scope;
  /** Closes when the consumer begins to close. */
  readonly reading: Scope;
  readonly signal: AbortSignal | undefined;
  readonly table: PartitionTable;
  readonly committer: Committer;
  /** Without serdes: outputs are bytes. */
  readonly producer: Omit<ProducerOptions, "key" | "value">;
  readonly commitIntervalMs: number;
  readonly blame: Blame;
  readonly states: StateParts | undefined;
  /** The offsets of the consumer are in doubt, so it must not be read again. */
  readonly onDoubt: (error: CodedError) => void;
}

/** The end of one transaction's input. */
interface Cut {
  readonly offsets: ReadonlyMap<PartitionPosition, number>;
  /** By partition, the first record that has outputs in the transaction. */
  readonly firstOffsets: Map<PartitionPosition, number>;
}

/** Most bytes of one transaction. The limit falls after an abort, so that a slow link progresses. */
const TRANSACTION_BYTES = { min: 16 * 1024, max: 16 * 1024 * 1024 };
/** Interval of the look for progress that no handler made: a new partition, a hole, a seek. */
const CHECK_MS = 1_000;
/** Interval of the check whether handlers still run. */
const BUSY_CHECK_MS = 20;
const CLOSE_MS = 2_000;
/** Causes of an abort that are not retriable, and yet do not stop the next transaction. */
const PASSING: readonly ErrorCode[] = [
  "TRANSACTION_ABORTED",
  "TRANSACTION_NOT_FOUND",
  "INVALID_TRANSACTION_STATE",
  "INVALID_PRODUCER_EPOCH",
  "OUT_OF_ORDER_SEQUENCE",
  "FENCED_MEMBER_EPOCH",
  "UNKNOWN_MEMBER",
  "INTERNAL",
  "QUEUE_FULL",
];
/** A queue may stay full for hours, and each try calls handlers and may leave aborted records. */
const FULL_QUEUE_BACKOFF = { ...RETRY_BACKOFF, maxMs: 5_000 };

/**
 * Sends the results of handlers, and commits them with the offsets of their records, in one
 * transaction after the other. Handlers go on during a commit: their results wait in the buffer.
 * After a failure the buffer is dropped, and each partition is read again from its first record
 * whose outputs are not committed.
 *
 * A transaction needs many turns of the event loop, and would time out among handlers that block
 * it. So after such a block no handler starts until the results so far are committed.
 */
export class Transform implements ResultSink, ExpirySink {
  readonly #cluster: Cluster;
  readonly #deps: TransformDependencies;
  readonly #runner: TransactionRunner;
  readonly #buffer = new OutputBuffer();
  readonly #deadlines: DeadlineWatch | undefined;
  readonly blocks: BlockWatch;
  #handlers: Handlers | undefined;
  /** Of the latest transaction. */
  #outputs: OutputWriter | undefined;
  #limitBytes = TRANSACTION_BYTES.max;
  /** Of the transaction that is ending. */
  #cut: Cut | undefined;
  /** Callers of `flush` that wait for the next cut. */
  #flushed: PromiseWithResolvers<void> | undefined;
  /** Those that wait for the transaction that is ending. */
  #flushing: PromiseWithResolvers<void> | undefined;
  #wake: (() => void) | undefined;
  /** Commits that handlers wait for because they have blocked the event loop. */
  #holdCount = 0;
  /** Whether the event loop was blocked since the last commit. */
  #wasBlocked = false;
  /** Whether transactions wait for running handlers, because a blocked one has failed. */
  #commitsAlone = false;
  #isEnding = false;
  #hasEnded = false;

  constructor(cluster: Cluster, deps: TransformDependencies) {
    this.#cluster = cluster;
    this.#deps = deps;
    this.#deadlines = deps.states?.newWatch(this);
    this.#runner = new TransactionRunner(cluster, {
      options: deps.producer,
      scope: deps.scope,
      newWriter: (...settings) => new RecordProducer(cluster, ...settings),
    });
    this.blocks = new BlockWatch(cluster.environment, {
      isBusy: () => this.#isBusy(),
      onBlocked: () => {
        this.#wasBlocked = true;
        if (this.#holdCount === 0) this.#holdHandlers(this.flush());
      },
    });
  }

  get hasStates(): boolean {
    return this.#deps.states !== undefined;
  }

  get waitingFor(): ConsumerStatus["waitingFor"] {
    return this.#hasEnded ? undefined : this.#deps.states?.front.waitingFor;
  }

  get isFull(): boolean {
    if (this.#holdCount > 0 || this.#buffer.isFull(this.#limitBytes)) return true;
    const owned = this.#deps.states?.owned;
    return owned !== undefined && (owned.isLoading || owned.changedBytes >= this.#limitBytes);
  }

  begin(position: PartitionPosition): void {
    this.#deps.states?.owned.begin(position);
  }

  finish(record: ConsumedRecord<unknown, unknown>, result: unknown): unknown {
    return this.#deps.states?.records.finish(record, result as RecordEffects | Outputs) ?? result;
  }

  add(position: PartitionPosition, offset: number, result: unknown): void {
    const { states } = this.#deps;
    const outputs = states?.records.pass(position, result as RecordEffects) ?? (result as Outputs);
    this.#addOutputs(position, offset, outputs);
  }

  addExpiry({ inputs }: StatePartition, outputs: Outputs): void {
    const position = present(inputs[0], "an input of loaded states");
    this.#addOutputs(position, position.passed, outputs);
  }

  #addOutputs(position: PartitionPosition, offset: number, outputs: Outputs): void {
    if (outputs.length > 0) this.#buffer.add({ position, offset, outputs });
    // A record without outputs may have changed states, or have read some that are taken back.
    else if (this.hasStates) this.#buffer.noteEffect(position, offset);
    this.#wake?.();
  }

  drain(partitions: ReadonlySet<string> | "all"): Promise<void> | undefined {
    return this.#deadlines?.drain(partitions);
  }

  /** Resolves when all that is done now has been committed or taken back. */
  flush(): Promise<void> {
    if (this.#hasEnded) return Promise.resolve();
    this.#flushed ??= Promise.withResolvers<void>();
    this.#wake?.();
    return this.#flushed.promise;
  }

  /** Runs the handlers to their end, and commits what they have finished. */
  async run(handlers: Handlers): Promise<void> {
    const { reading, signal, committer, states } = this.#deps;
    this.#handlers = handlers;
    try {
      await this.#cluster.contact(signal);
      if (states !== undefined) await reading.race(states.prepare(), signal);
      await committer.idle();
      if (this.hasStates) this.#rewindUncommitted();
      // Before the first record, so that a predecessor's transaction does not hold up the start.
      await this.#persist(() => reading.race(this.#runner.ready(reading.signal), signal));
      const committing = this.#commitAll(handlers);
      committing.catch((error: unknown) => handlers.fail(error));
      this.#deadlines?.run(reading.signal).catch((error: unknown) => handlers.fail(error));
      const [outcome] = await Promise.allSettled([handlers.run()]);
      this.#isEnding = true;
      this.#wake?.();
      await committing;
      if (outcome.status === "rejected") throw outcome.reason;
    } catch (error) {
      // After a close the next owner of the partitions finds out what was committed.
      const { code } = CodedError.from(error);
      if (!reading.isClosed || (code !== "CLOSED" && code !== "OUTCOME_UNKNOWN")) throw error;
    } finally {
      this.blocks.stop();
      this.#deps.states?.scope.close();
      this.#rewind(handlers);
      this.#endFlushes();
      await this.#runner.close(CLOSE_MS);
    }
  }

  /** Goes back to the records that an earlier loop has read and not committed. The states lack them. */
  #rewindUncommitted(): void {
    const { table } = this.#deps;
    for (const position of table.uncommitted()) {
      const { wasSought, isBehindHole, committed, start } = position;
      if (!wasSought && !isBehindHole) table.rewindTo(position, committed < 0 ? start : committed);
    }
  }

  async #commitAll(handlers: Handlers): Promise<void> {
    try {
      for (let failureCount = 0; ;) {
        if (!this.#isEnding) this.#lookAfterStates();
        if (this.#buffer.isEmpty && this.#uncommitted().length === 0) {
          this.#releaseFlushes();
          if (this.#isEnding) return;
          await this.#changed(CHECK_MS);
          continue;
        }
        try {
          this.#outputs = undefined;
          if (this.#commitsAlone) await this.#stopHandlers();
          await this.#runner.run((open) => this.#fill(open, handlers));
          this.#onCommitted();
          failureCount = 0;
        } catch (error) {
          // Finding bad results is progress, so it causes no backoff.
          failureCount = this.#outputs?.refusal === undefined ? failureCount + 1 : 1;
          await this.#recover(CodedError.from(error), handlers, failureCount);
          if (this.#isEnding) return;
        }
      }
    } finally {
      this.#endFlushes();
    }
  }

  #lookAfterStates(): void {
    const { states } = this.#deps;
    states?.owned.followAssignment();
    for (const input of states?.commits.withOutdatedNotes() ?? []) {
      this.#buffer.noteEffect(input, input.passed);
    }
  }

  /** Writes results as they come, until the input is idle, the time is over or a limit is met. */
  async #fill(open: RunningTransaction, handlers: Handlers): Promise<void> {
    const { table, committer, commitIntervalMs, states } = this.#deps;
    const { timers } = this.#cluster.environment;
    const leftMs = this.#cluster.timeLeft(commitIntervalMs);
    const outputs = new OutputWriter(open, this.#deps.blame);
    this.#outputs = outputs;
    for (let sizeBytes = 0, isLast = false; !isLast;) {
      await new Promise<void>((resolve) => timers.endOfTurn(resolve));
      if (open.failure !== undefined) throw open.failure;
      sizeBytes += this.#buffer.sizeBytes;
      const isAsked =
        this.#flushed !== undefined || this.#isEnding || outputs.refusal !== undefined;
      const isFull = sizeBytes + (states?.owned.changedBytes ?? 0) >= this.#limitBytes;
      isLast = isAsked || leftMs() <= 0 || isFull || table.isCaughtUp();
      const writing = outputs.write(this.#buffer.take());
      // Only the last change of each state is written.
      const saving = isLast
        ? states && outputs.writeStates(states.commits.takeOutputs())
        : undefined;
      open.listGroup(committer.groupId);
      if (isLast) this.#claimOffsets(open);
      // After the sender has dispatched, so that the handlers work while the brokers do.
      timers.endOfTurn(() => handlers.proceed());
      await writing;
      if (saving !== undefined) await saving;
      const isIdle = this.#buffer.sizeBytes === 0 && !table.isCaughtUp();
      if (!isLast && isIdle) await this.#changed(leftMs());
    }
    outputs.finish();
  }

  #uncommitted(): readonly PartitionPosition[] {
    const { table, states } = this.#deps;
    const uncommitted = table.uncommitted();
    return states ? uncommitted.filter((each) => states.owned.loadedFor(each)) : uncommitted;
  }

  /** The inputs that share the states of a partition commit and rewind together. */
  #withJoined(positions: readonly PartitionPosition[]): readonly PartitionPosition[] {
    const owned = this.#deps.states?.owned;
    return [...new Set(positions.flatMap((each) => owned?.loadedFor(each)?.inputs ?? each))];
  }

  #isBusy(): boolean {
    return (this.#handlers?.busyMs() ?? 0) > 0;
  }

  #holdHandlers(until: Promise<void>): void {
    this.#holdCount++;
    void until.then(() => {
      this.#holdCount--;
      this.#handlers?.proceed();
    });
  }

  /** Waits for the running handlers, and starts no others until the next transaction has ended. */
  async #stopHandlers(): Promise<void> {
    this.#holdHandlers(this.flush());
    while (this.#isBusy() && !this.#isEnding) await this.#deps.scope.sleep(BUSY_CHECK_MS);
  }

  /** Must run in the same step as the last `take`, so that offsets and outputs match. */
  #claimOffsets(open: RunningTransaction): void {
    const { table, committer, states } = this.#deps;
    const firstOffsets = this.#buffer.cut();
    const positions = this.#withJoined([...firstOffsets.keys(), ...this.#uncommitted()]);
    this.#cut = { firstOffsets, offsets: new Map(positions.map((each) => [each, each.passed])) };
    this.#flushing = this.#flushed;
    this.#flushed = undefined;
    const offsets = positions.map((position) => {
      const { topic, partition, passed: offset } = position;
      const metadata = states?.commits.takeMetadata(position);
      return { topic, partition, offset, ...(metadata !== undefined && { metadata }) };
    });
    const claim = committer.claim(offsets, { check: () => table.checkOwned(positions) });
    void open.write(() => open.claim(claim));
  }

  #onCommitted(): void {
    for (const [position, offset] of this.#cut?.offsets ?? []) position.markCommitted(offset);
    this.#cut = undefined;
    this.#outputs?.onCommitted();
    this.#commitsAlone &&= this.#wasBlocked;
    this.#wasBlocked = false;
    this.#flushing?.resolve();
    this.#limitBytes = Math.min(TRANSACTION_BYTES.max, this.#limitBytes * 2);
  }

  /** Goes back to what is committed. Throws a failure that the next transaction would repeat. */
  async #recover(error: CodedError, handlers: Handlers, failureCount: number): Promise<void> {
    const { logger, random } = this.#cluster.environment;
    const { scope, onDoubt } = this.#deps;
    scope.check();
    if (error.code === "OUTCOME_UNKNOWN") {
      await this.#persist(() => this.#learnOutcome()).catch(() => {
        onDoubt(error);
        throw error;
      });
    } else if (this.#outputs?.refusal === undefined && !passes(error)) {
      throw this.hasStates && causeOf(error).code === "INVALID_CONFIG" ? causeOf(error) : error;
    }
    logger.warn({ code: error.code }, `transform is reprocessing records: ${error.message}`);
    this.#commitsAlone ||= this.#wasBlocked;
    this.#limitBytes = Math.max(TRANSACTION_BYTES.min, this.#limitBytes / 4);
    this.#rewind(handlers);
    this.#releaseFlushes();
    handlers.proceed();
    if (failureCount === 1 || this.#isEnding) return;
    await scope.sleep(backoffMs(RETRY_BACKOFF, failureCount, random));
    if (causeOf(error).code === "QUEUE_FULL") {
      await this.#pause(backoffMs(FULL_QUEUE_BACKOFF, failureCount, random));
    }
  }

  /** Waits, but holds up neither a rebalance nor the end. */
  async #pause(durationMs: number): Promise<void> {
    const leftMs = this.#cluster.timeLeft(durationMs);
    while (leftMs() > 0 && this.#flushed === undefined && !this.#isEnding) {
      await this.#changed(leftMs());
    }
  }

  /** Once the transaction has ended, the group's offsets tell whether it committed. */
  async #learnOutcome(): Promise<void> {
    const { committer, reading } = this.#deps;
    const { signal } = reading;
    await this.#runner.ready(signal);
    const offsets = [...(this.#cut?.offsets ?? [])];
    const partitions = offsets.map(([position]) => position);
    const stored = await fetchStored(this.#cluster, committer.groupId, { partitions, signal });
    for (const [position, offset] of offsets) {
      if (stored.committed.get(partitionName(position)) !== offset) continue;
      position.markCommitted(offset);
      // An expiry moves no offset, so only a new load tells whether the states have it.
      if (this.hasStates) this.#cut?.firstOffsets.set(position, offset);
      else this.#cut?.firstOffsets.delete(position);
      this.#outputs?.onCommitted(position);
    }
  }

  /** Drops every output and state that is not committed, and reads its record again. */
  #rewind(handlers: Handlers): void {
    const { table, states } = this.#deps;
    this.#buffer.take();
    const firstOffsets = new Map([...this.#buffer.cut(), ...(this.#cut?.firstOffsets ?? [])]);
    this.#cut = undefined;
    for (const position of this.#withJoined([...firstOffsets.keys()])) {
      if (table.get(position) !== position) continue;
      states?.owned.drop(position);
      handlers.lose(partitionName(position));
      table.rewindTo(position, Math.min(firstOffsets.get(position) ?? Infinity, position.passed));
    }
  }

  /** Repeats a step through an outage, until the transform ends. */
  async #persist(step: () => Promise<void>): Promise<void> {
    const { reading, signal } = this.#deps;
    for (;;) {
      try {
        return await step();
      } catch (thrown) {
        reading.check(signal);
        if (!CodedError.from(thrown).retriable || this.#isEnding) throw thrown;
        await reading.sleep(RETRY_BACKOFF.firstMs, signal);
      }
    }
  }

  #changed(timeoutMs: number): Promise<void> {
    if (this.#flushed !== undefined || this.#isEnding) return Promise.resolve();
    return new Promise((resolve) => {
      const wake = (): void => {
        timer.cancel();
        if (this.#wake === wake) this.#wake = undefined;
        resolve();
      };
      const timer = this.#cluster.environment.timers.after(Math.max(0, timeoutMs), wake);
      this.#wake = wake;
    });
  }

  #releaseFlushes(): void {
    this.#flushing?.resolve();
    this.#flushed?.resolve();
    this.#flushed = undefined;
  }

  #endFlushes(): void {
    this.#hasEnded = true;
    this.#releaseFlushes();
  }
}

function causeOf(error: CodedError): CodedError {
  const isWrapped = error.code === "TRANSACTION_ABORTED" && CodedError.is(error.cause);
  return isWrapped ? CodedError.from(error.cause) : error;
}

function passes(error: CodedError): boolean {
  const { code, retriable } = causeOf(error);
  return retriable ? code !== "UNKNOWN_TOPIC_OR_PARTITION" : PASSING.includes(code);
}
