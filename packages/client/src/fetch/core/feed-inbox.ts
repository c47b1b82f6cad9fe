import { CodedError } from "@stratalog/base";
import {
  baseOffsetOf,
  baseTimestampOf,
  compressionTypeOf,
  isControl,
  isLogAppendTime,
  isSparse,
  type JoinedBatches,
  lastOffsetDeltaOf,
  maxTimestampOf,
  openBatch,
  type RecordCursor,
  recordCountOf,
  totalBytesOf,
} from "@stratalog/record-batch";
import { partitionName, type TopicPartition } from "../../core/topic-partition.ts";
import type { BatchSize } from "./batch-size.ts";
import {
  type BatchExtent,
  type BufferShare,
  type RecordRun,
  releaseRuns,
  sparseExtent,
  splitRun,
} from "./record-run.ts";

/** A run's bytes are freed together, so one slow record must not hold on to many others. */
const JOINED_BYTES_MAX = 64 * 1024;

/** Stored batches that arrived in one array. Together they cover the offsets in [from, end). */
export interface FetchedBatches {
  readonly batches: JoinedBatches;
  from: number;
  end: number;
  readonly share: BufferShare;
  readonly arrivedMs: number;
  next: FetchedBatches | undefined;
}

/** Counts the stored batches that an inbox opens. */
export interface BatchCounter {
  /** Whether each stored batch must be reported by itself. */
  readonly watchesFetches: boolean;
  fetched(at: TopicPartition, sizeBytes: number, records: BatchExtent, batchCount: number): void;
}

/** Where a `take` stops, apart from its size. */
export interface TakeLimits {
  /** The offset before which the records end. */
  readonly to: number;
  /** Each stored batch after the first is taken only if this function agrees. */
  readonly isNext?: () => boolean;
  /** A compressed batch is opened only if this function agrees. */
  readonly mayUnpack?: () => boolean;
}

/**
 * The fetched records of one partition that its reader has not taken yet. They stay in the arrays
 * in which they arrived, so a stored batch costs no object until it is read by itself.
 */
export class FeedInbox {
  readonly #partition: TopicPartition;
  readonly #counter: BatchCounter;
  #first: FetchedBatches | undefined;
  #last: FetchedBatches | undefined;
  /** Of the next stored batch in the first arrival. */
  #position = 0;
  #unopenedCount = 0;
  /** What is left of a stored batch that was split, or a hole after the last records taken. */
  #rest: RecordRun | undefined;
  #restArrivedMs = 0;
  /** Where the compressed batch lies that was opened last, while a rest of it may remain. */
  #packed: { readonly arrival: FetchedBatches; readonly position: number } | undefined;
  /** Whether the next stored batch was opened and counted before. */
  #isRepacked = false;
  /** What `unpacksWithin` has found, so that it decompresses the next stored batch only once. */
  #trial: ReturnType<typeof openBatch> | undefined;
  /** The decompressed size of the last batch that was opened, if more batches were waiting then. */
  #backlogBatchBytes = 0;

  constructor(partition: TopicPartition, counter: BatchCounter) {
    this.#partition = partition;
    this.#counter = counter;
  }

  get isEmpty(): boolean {
    return this.#first === undefined && this.#rest === undefined;
  }

  /** It includes the records of a stored batch that lie outside the range which is read. */
  get recordCount(): number {
    return this.#unopenedCount + (this.#rest?.count ?? 0);
  }

  /** When the oldest record arrived, on the monotonic clock. */
  get oldestMs(): number {
    return this.#rest === undefined ? (this.#first?.arrivedMs ?? 0) : this.#restArrivedMs;
  }

  /**
   * The largest timestamp of the next stored batch, or Infinity if the inbox is empty. A hole,
   * damage, detached bytes and the rest of a split batch need not wait, so their time is −Infinity.
   */
  get nextTimeMs(): number {
    const batches = this.#first?.batches;
    if (this.#rest !== undefined || this.#position === batches?.intactBytes) return -Infinity;
    if (batches === undefined) return Infinity;
    if (batches.isDetached) return -Infinity;
    const timeMs = maxTimestampOf(batches.bytes, this.#position);
    // Early releases stored the −1 that some of Kafka's clients send.
    return timeMs === -1 ? baseTimestampOf(batches.bytes, this.#position) : timeMs;
  }

  /** The first timestamp of that batch. It is meaningful only while `nextTimeMs` is finite. */
  get nextFirstTimeMs(): number {
    const bytes = this.#first?.batches.bytes;
    if (bytes === undefined || isLogAppendTime(bytes, this.#position)) return this.nextTimeMs;
    return baseTimestampOf(bytes, this.#position);
  }

  /** The base offset of that batch. */
  get nextOffset(): number {
    return this.#first === undefined ? -1 : baseOffsetOf(this.#first.batches.bytes, this.#position);
  }

  /** The memory of a compressed batch that was split, and whose rest is still here. */
  get unpackedBytes(): number {
    return this.#rest?.unpackedBytes ?? 0;
  }

  /** The next offset, if a transfer has taken the bytes of its record. `take` stops there. */
  get detachedFrom(): number | undefined {
    if (this.#rest !== undefined) {
      return this.#rest.cursor?.isDetached === true ? this.#rest.from : undefined;
    }
    const first = this.#first;
    const hasUnopened = first !== undefined && this.#position < first.batches.sizeBytes;
    return hasUnopened && first.batches.isDetached ? first.from : undefined;
  }

  /** Whether the next records are in a compressed batch that is still unopened. */
  get mustUnpack(): boolean {
    const batches = this.#first?.batches;
    if (this.#rest !== undefined || batches === undefined || batches.isDetached) return false;
    if (this.#position === batches.intactBytes) return false;
    return compressionTypeOf(batches.bytes, this.#position) !== "none";
  }

  /**
   * Whether that batch decompresses to at most this size, which most formats tell only by trying.
   * Behind a larger batch the answer is no, so that a backlog is not decompressed twice.
   */
  unpacksWithin(maxDecompressedBytes: number): boolean {
    if (this.#first === undefined || this.#backlogBatchBytes > maxDecompressedBytes) return false;
    const options = { position: this.#position, maxDecompressedBytes };
    this.#trial ??= openBatch(this.#first.batches.bytes, options);
    // Any other failure is for `take` to report.
    return this.#trial.ok || this.#trial.code !== "MESSAGE_TOO_LARGE";
  }

  add(arrival: FetchedBatches): void {
    const last = this.#last;
    // Holes take no credit, so a reader that is not reading must not collect one for each push.
    if (arrival.batches.sizeBytes === 0 && last?.end === arrival.from) {
      last.end = arrival.end;
      return;
    }
    if (last === undefined) this.#first = arrival;
    else last.next = arrival;
    this.#last = arrival;
    this.#unopenedCount += arrival.batches.recordCount;
  }

  /** Drops everything, and frees its part of the fetch buffer. */
  clear(): void {
    releaseRuns(this.#rest);
    this.#rest = this.#packed = undefined;
    this.#isRepacked = false;
    this.#unopenedCount = 0;
    for (let arrival; (arrival = this.#first) !== undefined; this.#shift()) {
      arrival.share.release(arrival.batches.sizeBytes - this.#position);
    }
  }

  /** Frees `unpackedBytes`. The batch is decompressed again when its next record is taken. */
  repack(): void {
    if (this.#rest === undefined || this.#packed === undefined) return;
    const { arrival, position } = this.#packed;
    if (arrival.batches.isDetached) return;
    if (arrival !== this.#first) arrival.next = this.#first;
    this.#first = arrival;
    this.#last ??= arrival;
    arrival.from = this.#rest.from;
    this.#position = position;
    this.#unopenedCount += recordCountOf(arrival.batches.bytes, position);
    this.#backlogBatchBytes = this.#rest.unpackedBytes;
    this.#rest = this.#packed = undefined;
    this.#isRepacked = true;
  }

  /**
   * Takes the next records as a list of runs, or else a hole. Throws at a stored batch that cannot
   * be opened, which stays in the inbox.
   */
  take(size: BatchSize, limits: TakeLimits): RecordRun | undefined {
    const runs = this.#takeRuns(size, limits);
    // An idle partition must not keep the memory of its last message.
    if (this.unpackedBytes === 0) this.#packed = undefined;
    return runs;
  }

  #takeRuns(size: BatchSize, limits: TakeLimits): RecordRun | undefined {
    const wasSplit = this.#rest !== undefined;
    const first = this.#nextRun(size.max, limits);
    if (first === undefined || first.count === 0 || !size.isExact) return first;
    const head = size.isWhole ? first : this.#cut(first, size.max);
    let hole: RecordRun | undefined;
    let room = size.max - head.count;
    let { sizeBytes } = head;
    for (let last = head; room > 0;) {
      const run = limits.isNext?.() === false ? undefined : this.#tryNextRun(room, limits);
      if (run === undefined) break;
      hole = run.count === 0 ? run : undefined;
      if (hole !== undefined) continue;
      last = last.next = size.isWhole ? run : this.#cut(run, room);
      room -= last.count;
      sizeBytes += last.sizeBytes;
    }
    // The rest of a split batch has all of that batch's bytes, and so tells nothing about a record.
    if (room > 0 && !wasSplit) head.share.want((size.max * sizeBytes) / (size.max - room));
    // A batch ends after its last record, so the reader must still pass a hole behind that.
    this.#rest ??= hole;
    return head;
  }

  #cut(run: RecordRun, count: number): RecordRun {
    const [head, rest] = splitRun(run, count);
    this.#rest = rest;
    return head;
  }

  #tryNextRun(max: number, limits: TakeLimits): RecordRun | undefined {
    try {
      return this.#nextRun(max, limits);
    } catch {
      // The records before that batch are delivered first. The next `take` throws again.
      return undefined;
    }
  }

  #nextRun(max: number, { to, isNext, mayUnpack }: TakeLimits): RecordRun | undefined {
    if (this.detachedFrom !== undefined) return undefined;
    let run = this.#rest;
    this.#rest = undefined;
    for (let arrival; run === undefined && (arrival = this.#first) !== undefined;) {
      if (mayUnpack !== undefined && this.mustUnpack && !mayUnpack()) break;
      const { sizeBytes } = arrival.batches;
      this.#restArrivedMs = arrival.arrivedMs;
      if (this.#position === sizeBytes) run = holeAtEndOf(arrival, to);
      else run = this.#open(arrival, isNext === undefined ? max : 0, to);
      if (this.#position === sizeBytes && arrival.from >= arrival.end) this.#shift();
      if (run === undefined && (this.detachedFrom !== undefined || isNext?.() === false)) break;
    }
    return run;
  }

  /** Opens the next stored batch, with up to `max` records of those that one cursor can read too. */
  #open(arrival: FetchedBatches, max: number, to: number): RecordRun | undefined {
    const { batches, share } = arrival;
    const { bytes, intactBytes } = batches;
    const start = this.#position;
    if (start === intactBytes) throw this.#unreadable(arrival.from, WRONG_CHECKSUM);
    const baseOffset = baseOffsetOf(bytes, start);
    const from = Math.max(arrival.from, baseOffset);
    const isJoinable = batches.isPlain(start);
    let position = start + totalBytesOf(bytes, start);
    let end = baseOffset + lastOffsetDeltaOf(bytes, start) + 1;
    let storedCount = recordCountOf(bytes, start);
    let batchCount = 1;
    if (isJoinable && storedCount < max && !this.#counter.watchesFetches) {
      const limit = { position: start + JOINED_BYTES_MAX, offset: Math.min(to, from + max) };
      const joined = batches.passPlain({ position, offset: end }, limit);
      storedCount += joined.offset - end;
      batchCount += joined.batchCount;
      ({ position, offset: end } = joined);
    }
    end = Math.min(end, to);
    // Control batches have no records for applications. A batch may also lie outside the range.
    const isWanted = end > from && !isControl(bytes, start);
    let cursor: RecordCursor | undefined;
    let extent: BatchExtent = { from, end, count: isWanted ? end - from : 0 };
    if (isWanted) {
      cursor = isJoinable ? batches.cursorOver(start, position) : this.#openAlone(arrival, start);
      if (!isJoinable && isSparse(bytes, start)) extent = sparseExtent(cursor, extent);
    }
    const sizeBytes = position - start;
    const isCounted = this.#isRepacked;
    this.#isRepacked = false;
    this.#position = position;
    this.#trial = undefined;
    this.#unopenedCount -= storedCount;
    if (extent.count === 0) {
      share.release(sizeBytes);
      return undefined;
    }
    arrival.from = extent.end;
    const unpackedBytes = cursor === undefined || cursor.bytes === bytes ? 0 : cursor.bytes.length;
    this.#backlogBatchBytes = unpackedBytes;
    if (unpackedBytes > 0) this.#packed = { arrival, position: start };
    if (!isCounted) this.#counter.fetched(this.#partition, sizeBytes, extent, batchCount);
    return {
      cursor,
      from: extent.from,
      end: extent.end,
      to: batchCount === 1 ? to : Number.POSITIVE_INFINITY,
      count: extent.count,
      share,
      sizeBytes,
      unpackedBytes,
      next: undefined,
    };
  }

  #openAlone({ batches, from }: FetchedBatches, position: number): RecordCursor {
    const opened = this.#trial?.ok ? this.#trial : openBatch(batches.bytes, { position });
    if (!opened.ok) throw this.#unreadable(from, opened);
    return opened.cursor;
  }

  #shift(): void {
    const first = this.#first;
    this.#position = 0;
    this.#trial = undefined;
    this.#first = first?.next;
    if (this.#first === undefined) {
      this.#last = undefined;
      this.#backlogBatchBytes = 0;
    }
    // An arrival that has reached V8's old generation would keep all later ones alive.
    if (first !== undefined) first.next = undefined;
  }

  #unreadable(offset: number, failure: Pick<CodedError, "code" | "message">): CodedError {
    const { topic, partition } = this.#partition;
    const place = `${partitionName(this.#partition)} after offset ${offset}`;
    return new CodedError(failure.code, `a batch of ${place} cannot be read: ${failure.message}`, {
      details: { topic, partition, offset },
    });
  }
}

const WRONG_CHECKSUM = {
  code: "CORRUPT_BATCH",
  message: "its checksum or header is wrong",
} as const;

/** Takes the offsets after an arrival's last record, so that the reader's position passes them. */
function holeAtEndOf(arrival: FetchedBatches, to: number): RecordRun | undefined {
  const { from, share } = arrival;
  const end = Math.min(arrival.end, to);
  arrival.from = arrival.end;
  if (end <= from) return undefined;
  return {
    cursor: undefined,
    from,
    end,
    to,
    count: 0,
    share,
    sizeBytes: 0,
    unpackedBytes: 0,
    next: undefined,
  };
}
