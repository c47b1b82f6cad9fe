import { CodedError } from "@stratalog/base";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import type { PartitionPosition } from "./core/positions.ts";
import type { UnpackLimit } from "./core/unpack-limit.ts";
import { type Work, type WorkOrder, WorkWindow } from "./core/work-window.ts";
import type { FailureWording } from "../handlers/failure-log.ts";
import type { FeedBatch } from "../fetch/feed-batch.ts";
import { onAbort } from "../runtime/abort-watch.ts";
import type { ResultSink } from "./result-sink.ts";

/**
 * How far to fill a window. "needed" stops at the records that can start soon, because decoded
 * records that wait are costly to collect. "full" goes up to `readAhead`.
 */
export type FillLevel = "needed" | "full";

/** In order by partition: the current record, and the next one, which reveals a gap before it. */
const NEEDED_IN_ORDER = 2;

/** A batch whose records are being handled. It occupies the fetch buffer until all are done. */
export interface HeldBatch<Key, Value> {
  readonly batch: FeedBatch<Key, Value>;
  /** Records that have entered the window and are neither done nor dropped. */
  unfinishedCount: number;
  /** Whether no more of its records will enter the window. */
  isExhausted: boolean;
}

/** A record that `Consumer.run` passes to its handler, with the state that lasts across retries. */
export class HandledRecord<Key, Value> {
  readonly record: ConsumedRecord<Key, Value>;
  /** The state that `Consumer.run` keeps for the record's partition. */
  readonly partitionRun: PartitionRun<Key, Value>;
  /** The fetched batch that contains the record. */
  readonly batch: HeldBatch<Key, Value>;
  /** Number of calls of its handler. */
  attempts = 0;
  /** Start of the last call, monotonic. */
  startedMs = 0;
  /** What its handler has returned, if the run has a sink for that. */
  result: unknown;

  constructor(
    record: ConsumedRecord<Key, Value>,
    partitionRun: PartitionRun<Key, Value>,
    batch: HeldBatch<Key, Value>,
  ) {
    this.record = record;
    this.partitionRun = partitionRun;
    this.batch = batch;
  }
}

/**
 * One partition in `Consumer.run`. Fetched batches wait here until their records fit into the
 * window, which holds the records that are being handled.
 */
export class PartitionRun<Key, Value> {
  readonly position: PartitionPosition;
  readonly window: WorkWindow<HandledRecord<Key, Value>>;
  readonly #isKeyed: boolean;
  readonly #neededCount: number;
  readonly #isSequential: boolean;
  readonly #limit: UnpackLimit;
  readonly #waiting: HeldBatch<Key, Value>[] = [];
  readonly #controller = new AbortController();
  /** Aborts when the outcome of its handlers no longer counts. */
  readonly signal: AbortSignal = this.#controller.signal;
  readonly #unlink: () => void;
  #idle: PromiseWithResolvers<void> | undefined;
  /** Repeats `signal.aborted`, whose getter is too slow to call for each record. */
  #isAborted = false;
  /** Set by `discard`: handlers may still run, but their outcome no longer counts. */
  isDiscarded = false;
  /** Whether the consumer is giving up the partition and only finishes the work begun. */
  isLeaving = false;
  /** Whether fetching is paused because the window is full and does not advance. */
  isStuck = false;
  /** `window.doneTo` at the last check for stuck partitions. */
  doneToAtLastCheck = -1;
  /** The decompressed bytes of its batches that are not released yet. */
  heldBytes = 0;

  constructor(options: {
    readonly position: PartitionPosition;
    readonly order: WorkOrder;
    readonly readAhead: number;
    /** How many records its window needs in order by partition. Default: two. */
    readonly lookahead?: number | undefined;
    readonly limit: UnpackLimit;
    /** Aborts when the partition is removed. */
    readonly owned: AbortSignal;
    readonly results?: ResultSink | undefined;
  }) {
    const { position, order, readAhead, lookahead = NEEDED_IN_ORDER, owned, results } = options;
    this.position = position;
    this.#isKeyed = order === "key";
    this.#neededCount = order === "partition" ? lookahead : readAhead;
    this.#isSequential = order === "partition";
    this.#limit = options.limit;
    const offset = position.delivered;
    const onDropped = ({ batch }: HandledRecord<Key, Value>): void => this.finishRecord(batch);
    const onPassed =
      results &&
      (({ record, result }: HandledRecord<Key, Value>) =>
        results.add(position, record.position, result));
    this.window = new WorkWindow({ offset, order, limit: readAhead, onDropped, onPassed });
    this.#unlink = onAbort(owned, () => this.abort(CodedError.from(owned.reason)));
  }

  /** Whether the outcome of its handlers no longer counts. */
  get isOver(): boolean {
    return this.isDiscarded || this.#isAborted;
  }

  get hasWaitingBatches(): boolean {
    return this.#waiting.length > 0;
  }

  /** Whether a further batch could give a handler a record. */
  get needsRecords(): boolean {
    const { window } = this;
    if (this.hasWaitingBatches || !window.hasRoom) return false;
    // Records that wait for their key or for a retry occupy no handler, however many they are.
    return window.isIdle || !(this.#isSequential || window.isPaused);
  }

  /** Whether it takes no more records until some of its own are done. */
  get isFull(): boolean {
    return !this.window.hasRoom || (this.#limit.isReached && !this.needsRecords);
  }

  /** Whether fetched batches wait for it, here or in their inbox. */
  get hasBacklog(): boolean {
    return this.hasWaitingBatches || this.#limit.hasRefused(this.position);
  }

  /** Whether it has unfinished records whose outcome still counts. */
  get isBusy(): boolean {
    return !this.window.isIdle && !this.isDiscarded;
  }

  /** Takes no more records. With `fillsGaps`, those before the last started one still run. */
  beginLeaving(fillsGaps: boolean): void {
    this.dropWaiting();
    this.isLeaving = true;
    if (!fillsGaps) this.window.abandon();
    else if (this.window.isPaused) this.window.closeAtGaps();
    else this.window.close();
  }

  /** Adds a fetched batch. */
  addBatch(batch: FeedBatch<Key, Value>): void {
    this.heldBytes += batch.unpackedBytes;
    this.#limit.hold(batch.unpackedBytes);
    this.#waiting.push({ batch, unfinishedCount: 0, isExhausted: false });
  }

  /** Adds the next record to the window; undefined when it is filled or no record is left. */
  admitNext(level: FillLevel): Work<HandledRecord<Key, Value>> | undefined {
    if (level === "needed" && this.window.size >= this.#neededCount) return undefined;
    while (this.window.hasRoom && !this.isDiscarded) {
      const held = this.#waiting[0];
      if (held === undefined) return undefined;
      const record = held.batch.isCurrent() ? held.batch.reader.next() : undefined;
      if (record !== undefined) {
        this.position.deliver(record.position);
        held.unfinishedCount++;
        const key = this.#isKeyed ? (record.keyText() ?? undefined) : undefined;
        return this.window.add(record.position, key, new HandledRecord(record, this, held));
      }
      if (held.batch.isCurrent()) this.window.skipTo(held.batch.end);
      this.#waiting.shift();
      held.isExhausted = true;
      if (held.unfinishedCount > 0) held.batch.markInUse();
      this.#releaseIfDone(held);
    }
    return undefined;
  }

  /** Counts a record of the batch as done or dropped. The last one frees the batch's buffer. */
  finishRecord(held: HeldBatch<Key, Value>): void {
    held.unfinishedCount--;
    this.#releaseIfDone(held);
  }

  /** Releases the batches that are not read to their end. */
  dropWaiting(): void {
    for (const held of this.#waiting.splice(0)) {
      held.isExhausted = true;
      this.#releaseIfDone(held);
    }
  }

  /**
   * Advances `position.passed`, the offset that may be committed, and wakes the callers of `whenIdle`.
   * The offset can be ahead of the window already, when a handler has committed its own record.
   */
  passDoneRecords(): void {
    const { position, window } = this;
    position.passAtLeast(window.doneTo);
    if (!window.isIdle) return;
    this.#idle?.resolve();
    this.#idle = undefined;
  }

  /** Resolves when the window has no unfinished record, or the partition's run is discarded. */
  whenIdle(): Promise<void> {
    if (!this.isBusy) return Promise.resolve();
    this.#idle ??= Promise.withResolvers<void>();
    return this.#idle.promise;
  }

  /** Aborts the signals of its handlers. */
  abort(reason: CodedError): void {
    this.#isAborted = true;
    this.#controller.abort(reason);
  }

  /** Drops all of its records; their outcome no longer counts. */
  discard(): void {
    this.isDiscarded = true;
    this.window.abandon();
    this.dropWaiting();
    this.#unlink();
    this.#idle?.resolve();
  }

  /**
   * Ends the run's work on the partition. Records that were never started do not count as
   * delivered.
   */
  retire(): void {
    this.discard();
    const { window, position } = this;
    position.takeBack(Math.max(window.doneTo, window.startedTo, position.passed));
  }

  /** Releases a batch once all of its records are done or dropped. */
  #releaseIfDone(held: HeldBatch<Key, Value>): void {
    if (!held.isExhausted || held.unfinishedCount > 0) return;
    this.heldBytes -= held.batch.unpackedBytes;
    this.#limit.release(held.batch.unpackedBytes);
    held.batch.release();
  }
}

/** How the log of failures names the records of a run. */
export function recordWording<Key, Value>(): FailureWording<HandledRecord<Key, Value>> {
  return {
    fields: {},
    items: "a consumer's records",
    describe: ({ record: { topic, partition, position: offset }, attempts: attempt }) => ({
      name: `the handler of ${topic}/${partition} at ${offset}`,
      topic,
      partition,
      offset,
      attempt,
    }),
  };
}
