import type { CodedError, ErrorCode } from "@stratalog/base";
import { decodeBatch, type RecordInput } from "@stratalog/record-batch";
import type { Objections } from "./append-verdicts.ts";
import type { BatchBuffers } from "./batch-buffers.ts";
import type { RecordWaiter } from "./batch-waiters.ts";
import { type KnownRecord, sortByKnownIds } from "./known-ids.ts";
import { OpenBatch, type Recipient } from "./open-batch.ts";
import { SHORT_BACKLOG_MS } from "./partitioner.ts";
import { type AppendCondition, isInDoubt, type ProduceBatch } from "./produce-batch.ts";
import { type SequencerOptions, BatchSequencer } from "./batch-sequencer.ts";
import { isRefusedRecord } from "./refused-records.ts";
import { LONG_LINK_MS } from "./round-trip.ts";
import { splitBatch } from "./split-batch.ts";

/** The partition, and the limits of its batches. */
export interface PartitionQueueOptions extends SequencerOptions {
  readonly topic: string;
  readonly partition: number;
  readonly maxBatchBytes: number;
  /** The size to which a batch may grow behind a backlog. Default: batches do not grow. */
  readonly grownBatchBytes?: () => number;
  /**
   * Queues of one kind share a producer id. Conditional appends have queues of other kinds, so that
   * a refusal leaves no gap in the sequence numbers of other batches.
   */
  readonly kind: string;
  readonly buffers: BatchBuffers;
  readonly isTransactional?: boolean;
}

/** The effect of adding a record. */
export interface Appended {
  /** Bytes that the producer's memory grew by. */
  readonly grownBytes: number;
  /** The batch that was full and therefore closed. */
  readonly closed: ProduceBatch | undefined;
  /** Whether the open batch was full: it was closed, or grew. */
  readonly wasFull: boolean;
}

/** What was taken out of a batch, and the batch that takes its place, if any. */
export interface Cut {
  readonly duplicates: KnownRecord[];
  readonly failures: CutFailure[];
  readonly rest: ProduceBatch[];
}

/** A record of a closed batch, with the waiter for its outcome. */
export interface WaitedRecord {
  readonly record: RecordInput;
  readonly waiter: RecordWaiter | undefined;
  readonly tag: number;
}

/** A record that has failed, or a whole append. */
interface CutFailure {
  readonly waiter: RecordWaiter | undefined;
  readonly tag: number;
  readonly recordCount: number;
  readonly error: CodedError;
}

const FIRST_BATCH_BYTES = 1_024;
/** No batch grows for this long after a pause for a quota: larger batches make longer pauses. */
const THROTTLED_MS = 60_000;
/** Refusals that last. Their retries use up a quota too, which must not put the timeout off. */
const LASTING_REFUSALS: readonly ErrorCode[] = [
  "NOT_ENOUGH_REPLICAS",
  "STORAGE_FULL",
  "UNKNOWN_TOPIC_OR_PARTITION",
];

/**
 * The unsent and unacknowledged records of one partition. The open batch collects new records; the
 * sequencer queues closed batches until they are stored.
 */
export class PartitionQueue {
  readonly topic: string;
  readonly partition: number;
  readonly kind: string;
  readonly sequencer: BatchSequencer;
  /** The sender dispatches this queue at the end of the turn. */
  isDirty = false;
  /** How long the answer to its last batch took. */
  answerMs = 0;
  #maxBatchBytes: number;
  #grownBatchBytes: (() => number) | undefined;
  readonly #buffers: BatchBuffers;
  readonly #isTransactional: boolean | undefined;
  #open: OpenBatch | undefined;
  #expectedBytes = FIRST_BATCH_BYTES;
  #throttledUntilMs = Number.NEGATIVE_INFINITY;

  constructor(options: PartitionQueueOptions) {
    this.topic = options.topic;
    this.partition = options.partition;
    this.kind = options.kind;
    this.#maxBatchBytes = options.maxBatchBytes;
    this.#grownBatchBytes = options.grownBatchBytes;
    this.#buffers = options.buffers;
    this.#isTransactional = options.isTransactional;
    this.sequencer = new BatchSequencer(options);
  }

  /** The open batch; undefined when it would be empty. */
  get open(): OpenBatch | undefined {
    return this.#open;
  }

  get isEmpty(): boolean {
    return this.#open === undefined && this.sequencer.batchCount === 0;
  }

  /** Whether the open batch has grown behind a backlog that is gone. It then counts as full. */
  get isOverdue(): boolean {
    return this.sequencer.batchCount === 0 && (this.#open?.maxBytes ?? 0) > this.#maxBatchBytes;
  }

  /** How far the partition is behind: its closed batches, times how long one takes. */
  backlogMs(nowMs: number): number {
    return (
      this.sequencer.batchCount * Math.max(SHORT_BACKLOG_MS, this.answerMs, this.#waitedMs(nowMs))
    );
  }

  /** Whether records gather behind a batch that takes long. */
  isHeldUp(nowMs: number): boolean {
    return this.#open !== undefined && this.#waitedMs(nowMs) > SHORT_BACKLOG_MS;
  }

  /**
   * From when the sequencer takes a batch that is not full: at once if it is empty, and on a long
   * link half a round trip after its only batch. Undefined while it has to wait for an answer.
   */
  partialDueMs(roundTripMs: number): number | undefined {
    const { sequencer } = this;
    const first = sequencer.batches()[0];
    if (first === undefined) return Number.NEGATIVE_INFINITY;
    if (roundTripMs < LONG_LINK_MS || sequencer.batchCount > 1) return undefined;
    const maySend = first.phase === "sent" && sequencer.flightsMax(first.sentMs) > 1;
    return maySend ? first.sentMs + roundTripMs / 2 : undefined;
  }

  /** Notes the end, past or future, of the latest pause that the leader has made for a quota. */
  noteThrottle(untilMs: number, nowMs: number): void {
    const failure = this.sequencer.batches()[0]?.lastError;
    if (failure !== undefined && LASTING_REFUSALS.includes(failure.code)) return;
    // The part of an earlier pause that has passed still counts, also under a new leader.
    this.#throttledUntilMs = Math.max(untilMs, Math.min(this.#throttledUntilMs, nowMs));
  }

  /** A batch's age for the delivery timeout, which begins again after each pause for a quota. */
  ageMs(batch: Pick<ProduceBatch, "createdMs">, nowMs: number): number {
    return nowMs - Math.max(batch.createdMs, this.#throttledUntilMs);
  }

  /** Adds a record to the open batch. Returns the bytes that it takes; undefined without room. */
  tryExtend(record: RecordInput, recipient: Recipient): number | undefined {
    const open = this.#open;
    if (open === undefined) return undefined;
    const beforeBytes = open.sizeBytes;
    return open.tryAppend(record, recipient) ? open.sizeBytes - beforeBytes : undefined;
  }

  /** Adds a record. An open batch that is full grows or is closed first. */
  append(record: RecordInput, nowMs: number, recipient: Recipient): Appended {
    const grownBytes = this.tryExtend(record, recipient);
    if (grownBytes !== undefined) return { grownBytes, closed: undefined, wasFull: false };
    const addedBytes = this.#tryGrow(nowMs) ? this.tryExtend(record, recipient) : undefined;
    if (addedBytes !== undefined)
      return { grownBytes: addedBytes, closed: undefined, wasFull: true };
    const closed = this.closeOpen();
    const open = this.#openBatch(nowMs);
    // Cannot fail: an empty batch accepts a record of any size.
    open.tryAppend(record, recipient);
    return { grownBytes: open.sizeBytes, closed, wasFull: closed !== undefined };
  }

  /** Closes a batch of records that have come from a batch of another queue, or of this one. */
  adopt(from: ProduceBatch, records: readonly WaitedRecord[]): ProduceBatch {
    const open = new OpenBatch({
      maxBytes: Number.MAX_SAFE_INTEGER,
      expectedBytes: 0,
      nowMs: from.createdMs,
      buffers: this.#buffers,
      isTransactional: this.#isTransactional,
    });
    open.hasIds = from.hasIds;
    for (const { record, waiter, tag } of records) open.tryAppend(record, waiter, tag);
    return open.close(this.sequencer);
  }

  /** Notes that the record which was added last has a message id. */
  noteId(): void {
    if (this.#open !== undefined) this.#open.hasIds = true;
  }

  /**
   * Calls `listener` once for each current batch, when it is stored or given up. Returns their
   * number.
   */
  onSettled(listener: () => void): number {
    const batches = this.sequencer.batches();
    for (const batch of batches) batch.settledListeners.push(listener);
    this.#open?.settledListeners.push(listener);
    return batches.length + (this.#open === undefined ? 0 : 1);
  }

  /** Moves all records into the sequencer, where they can be given up. */
  closeAll(): void {
    while (this.open !== undefined) this.closeOpen();
  }

  /** Closes the open batch into the sequencer, if there is one. */
  closeOpen(condition?: AppendCondition): ProduceBatch | undefined {
    const open = this.#open;
    if (open === undefined) return undefined;
    this.#open = undefined;
    // A little above the last batch, because most batches of a partition have about the same size.
    this.#expectedBytes = Math.min(this.#maxBatchBytes, Math.ceil(open.sizeBytes * 1.1));
    // After a grown batch the next one is likely to grow too, and each step would copy it.
    if (open.maxBytes > this.#maxBatchBytes) {
      this.#expectedBytes = Math.max(this.#expectedBytes, this.#grownBatchBytes?.() ?? 0);
    }
    return open.close(this.sequencer, condition);
  }

  /**
   * Replaces a batch that is too large for its topic by smaller ones. Later batches are limited to
   * half of the refused size, because only the brokers know the topic's limit. A batch that
   * was refused for some of its records is cut between those and the others.
   */
  split(batch: ProduceBatch): readonly ProduceBatch[] {
    const error = batch.lastError;
    const isRefused =
      error !== undefined && error.code !== "MESSAGE_TOO_LARGE"
        ? (record: RecordInput) => isRefusedRecord(error.details, record)
        : undefined;
    if (isRefused === undefined) {
      this.#maxBatchBytes = Math.min(this.#maxBatchBytes, Math.ceil(batch.bufferedBytes / 2));
      this.#grownBatchBytes = undefined;
    }
    const options = { maxBytes: this.#maxBatchBytes, buffers: this.#buffers, isRefused };
    const parts = splitBatch(batch, decodeBatch(batch.bytes), options);
    this.sequencer.replace(batch, parts);
    return parts;
  }

  /**
   * Takes the records with known or repeated message ids out of a refused batch. Returns the known
   * ones, and the batch that takes its place. Undefined when the batch cannot be cut.
   */
  dropRefused(batch: ProduceBatch, { known }: Objections): Cut | undefined {
    const sorted = sortByKnownIds(batch, decodeBatch(batch.bytes), known);
    if (sorted === undefined) return undefined;
    let rest: ProduceBatch | undefined;
    if (sorted.rest.length > 0) {
      const open = new OpenBatch({
        maxBytes: Number.MAX_SAFE_INTEGER,
        expectedBytes: batch.bufferedBytes,
        nowMs: batch.createdMs,
        buffers: this.#buffers,
        isTransactional: this.#isTransactional,
      });
      open.hasIds = true;
      for (const { record, waiter, tag } of sorted.rest) open.tryAppend(record, waiter, tag);
      open.settledListeners.push(...batch.settledListeners.splice(0));
      rest = open.seal({ sequence: -1, identity: undefined });
    }
    // An earlier send can still arrive, and would pass if its ids have left their window by then.
    this.sequencer.shrink(batch, rest, isInDoubt(batch));
    return {
      duplicates: [...sorted.duplicates],
      failures: [],
      rest: rest === undefined ? [] : [rest],
    };
  }

  /** Takes out of a batch what must not be sent to a topic that was created again. */
  dropOutdated?(batch: ProduceBatch, origin: string): Cut | undefined;

  /**
   * Brokers pay for each batch, so one that would only queue behind others grows instead. It grows
   * in steps, after each of which records without a key move on from a slow partition.
   */
  #tryGrow(nowMs: number): boolean {
    const open = this.#open;
    if (open === undefined || this.sequencer.batchCount === 0) return false;
    if (nowMs < this.#throttledUntilMs + THROTTLED_MS) return false;
    const maxBytes = Math.min(open.maxBytes + this.#maxBatchBytes, this.#grownBatchBytes?.() ?? 0);
    if (maxBytes <= open.maxBytes) return false;
    open.maxBytes = maxBytes;
    return true;
  }

  #waitedMs(nowMs: number): number {
    return nowMs - (this.sequencer.batches()[0]?.createdMs ?? nowMs);
  }

  #openBatch(nowMs: number): OpenBatch {
    const open = new OpenBatch({
      maxBytes: this.#maxBatchBytes,
      expectedBytes: this.#expectedBytes,
      nowMs,
      buffers: this.#buffers,
      isTransactional: this.#isTransactional,
    });
    this.#open = open;
    return open;
  }
}
