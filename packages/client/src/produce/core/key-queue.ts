import { BATCH_HEADER_BYTES, decodeBatch, type RecordInput } from "@stratalog/record-batch";
import { AppendBatch } from "./append-batch.ts";
import {
  isLasting,
  judgeAppends,
  judgeTopic,
  type Objections,
  type AppendVerdict,
} from "./append-verdicts.ts";
import type { KeyAppend } from "./key-append.ts";
import { type Cut, PartitionQueue, type PartitionQueueOptions } from "./partition-queue.ts";
import type { ProduceBatch } from "./produce-batch.ts";

/** Appends share a batch up to this size, because the read of one key opens whole batches. */
const SHARED_BYTES_MAX = 8 * 1024;
/** How many open batches an append tries before the last one. */
const TRIED_BATCHES_MAX = 8;

interface KeyQueueOptions extends PartitionQueueOptions {
  /** A batch takes appends up to this age. They share its delivery timeout, which is running. */
  readonly gatheringMs: number;
}

/** An append with its records. */
export interface QueuedAppend {
  readonly append: KeyAppend;
  readonly records: readonly RecordInput[];
}

/**
 * A queue of appends to keys, with one batch in flight. The batches behind it stay open, so the
 * second appends of many keys can share one, and their third appends the next. A batch that was
 * sent takes no newcomers: each refusal makes it smaller, so conflicts cannot starve it.
 */
export class KeyQueue extends PartitionQueue {
  readonly #options: KeyQueueOptions;
  /** The open batches, in sending order. */
  readonly #waiting: AppendBatch[] = [];
  /** The position of the first open batch among all that this queue has had. */
  #firstPosition = 0;
  /** The next batch will probably be as large, and each step of its growth would copy it. */
  #lastBytes = 0;
  #sharedBytesMax = SHARED_BYTES_MAX;

  constructor(options: KeyQueueOptions) {
    super(options);
    this.#options = options;
  }

  override get open(): AppendBatch | undefined {
    return this.#waiting[0];
  }

  override get isEmpty(): boolean {
    return this.#waiting.length === 0 && this.sequencer.batchCount === 0;
  }

  /** Appends never linger: they gather only while a batch or a round is in flight. */
  override get isOverdue(): boolean {
    return this.sequencer.batchCount === 0;
  }

  /** Whether an append would be in the next batch, and not wait for one that is being retried. */
  gathers(append: KeyAppend, nowMs: number): boolean {
    const isTroubled = (batch: ProduceBatch): boolean =>
      batch.attempts > 1 || batch.phase === "failed" || this.#isOld(batch, nowMs);
    if (this.sequencer.batches().some(isTroubled)) return false;
    return this.#waiting.length === 0 || this.#takes(0, append, nowMs);
  }

  /** Adds an append to a batch behind the one at position `after`. Returns that batch's position. */
  add(
    { append, records }: QueuedAppend,
    { after, isAlone, nowMs }: { after: number; isAlone: boolean; nowMs: number },
  ): { readonly position: number; readonly grownBytes: number } {
    const waiting = this.#waiting;
    const first = Math.max(0, after + 1 - this.#firstPosition);
    const index = isAlone ? waiting.length : this.#findRoom(first, append, nowMs);
    let batch = waiting[index];
    if (batch === undefined) {
      const likelyBytes = isAlone || index > 0 ? 0 : Math.min(this.#lastBytes, SHARED_BYTES_MAX);
      batch = this.#newBatch(BATCH_HEADER_BYTES + append.sizeBytes + likelyBytes, nowMs);
      if (!isAlone) batch.roomBytes = this.#sharedBytesMax - BATCH_HEADER_BYTES;
      waiting.push(batch);
    }
    return { position: this.#firstPosition + index, grownBytes: batch.add(append, records) };
  }

  override onSettled(listener: () => void): number {
    for (const batch of this.#waiting) batch.settledListeners.push(listener);
    return super.onSettled(listener) + this.#waiting.length;
  }

  override closeOpen(): ProduceBatch | undefined {
    const batch = this.#waiting.shift();
    if (batch === undefined) return undefined;
    this.#firstPosition++;
    this.#lastBytes = batch.sizeBytes;
    return batch.close(this.sequencer, batch.condition);
  }

  /** Halves a batch whose refusal names no append, until the one that it is meant for is alone. */
  override split(batch: ProduceBatch): readonly ProduceBatch[] {
    const maxBytes = batch.lastError?.details["maxBytes"];
    if (typeof maxBytes === "number") this.#sharedBytesMax = Math.min(SHARED_BYTES_MAX, maxBytes);
    const all = appendsOf(batch);
    const parts = [all.splice(0, all.length >> 1), all].map((half) => this.#rebuild(batch, half));
    handOverListeners(batch, parts);
    this.sequencer.replace(batch, parts);
    return parts;
  }

  override dropRefused(batch: ProduceBatch, objections: Objections): Cut | undefined {
    const { appends = [], mayBeStored } = batch;
    const isInDoubt = mayBeStored && !isLasting(appends, objections);
    return this.#cut(batch, judgeAppends(appends, objections), isInDoubt);
  }

  override dropOutdated(batch: ProduceBatch, origin: string): Cut | undefined {
    const verdicts = batch.appends?.map((append) => judgeTopic(append, origin));
    // An earlier send went to the deleted topic.
    return this.#cut(batch, verdicts ?? [], false);
  }

  /** Takes the appends that have a verdict out of a batch. */
  #cut(
    batch: ProduceBatch,
    verdicts: readonly AppendVerdict[],
    isInDoubt: boolean,
  ): Cut | undefined {
    if (verdicts.every((verdict) => verdict === undefined)) return undefined;
    const cut: Cut = { duplicates: [], failures: [], rest: [] };
    for (const [at, append] of (batch.appends ?? []).entries()) {
      const verdict = verdicts[at];
      if (verdict === undefined) continue;
      if ("error" in verdict) {
        const error = isInDoubt ? verdict.error.withOutcomeUnknown() : verdict.error;
        cut.failures.push({ waiter: append, tag: 0, recordCount: append.recordCount, error });
      } else
        for (const offset of verdict.offsets)
          cut.duplicates.push({ waiter: append, tag: 0, offset });
    }
    if (verdicts.includes(undefined)) {
      const left = appendsOf(batch).filter((_append, at) => verdicts[at] === undefined);
      cut.rest.push(this.#rebuild(batch, left));
      handOverListeners(batch, cut.rest);
    }
    const [rest] = cut.rest;
    // Without a rest, caution costs only a new producer id.
    this.sequencer.shrink(batch, rest, rest === undefined ? batch.mayBeStored : isInDoubt);
    return cut;
  }

  /** The index of an open batch from `first` on that takes the append, or that of a new one. */
  #findRoom(first: number, append: KeyAppend, nowMs: number): number {
    const { length } = this.#waiting;
    const end = Math.min(length, first + TRIED_BATCHES_MAX);
    for (let at = first; at < end; at++) if (this.#takes(at, append, nowMs)) return at;
    return end < length && this.#takes(length - 1, append, nowMs) ? length - 1 : length;
  }

  #takes(index: number, append: KeyAppend, nowMs: number): boolean {
    const batch = this.#waiting[index] as AppendBatch;
    return !this.#isOld(batch, nowMs) && batch.takes(append);
  }

  #isOld({ createdMs }: Pick<ProduceBatch, "createdMs">, nowMs: number): boolean {
    return nowMs - createdMs > this.#options.gatheringMs;
  }

  #newBatch(expectedBytes: number, nowMs: number): AppendBatch {
    const { buffers } = this.#options;
    return new AppendBatch({ maxBytes: Number.MAX_SAFE_INTEGER, expectedBytes, nowMs, buffers });
  }

  #rebuild(batch: ProduceBatch, appends: readonly QueuedAppend[]): ProduceBatch {
    const open = this.#newBatch(batch.bufferedBytes, batch.createdMs);
    for (const { append, records } of appends) open.add(append, records);
    return open.seal({ sequence: -1, identity: undefined, condition: open.condition });
  }
}

/** The appends of a closed batch, with their records. */
export function appendsOf({ bytes, appends = [] }: ProduceBatch): QueuedAppend[] {
  const records = [...decodeBatch(bytes)];
  return appends.map((append) => ({ append, records: records.splice(0, append.recordCount) }));
}

/** Makes those who wait for a batch wait for all of its parts. */
function handOverListeners(batch: ProduceBatch, parts: readonly ProduceBatch[]): void {
  const listeners = batch.settledListeners.splice(0);
  if (listeners.length === 0) return;
  let pendingCount = parts.length;
  const onSettled = (): void => {
    if (--pendingCount === 0) for (const listener of listeners) listener();
  };
  for (const part of parts) part.settledListeners.push(onSettled);
}
