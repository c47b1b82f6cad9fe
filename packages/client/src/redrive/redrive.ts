import { CodedError, type ErrorCode, present, sleep } from "@stratalog/base";
import { readDeadLetter, redriveGroupOf } from "../groups/core/dead-letter.ts";
import {
  CopyBatches,
  copyOfLetter,
  type LetterRecord,
  type OriginRules,
} from "./core/copy-batches.ts";
import {
  doneUpTo,
  isSentBack,
  type RedriveProgress,
  readProgress,
  type StoredProgress,
  storeProgress,
  withSent,
} from "./core/redrive-progress.ts";
import type { LetterSpan, RedriveCluster } from "./redrive-cluster.ts";
import { RedriveWriter } from "./redrive-writer.ts";

const CHUNK_RECORDS_MAX = 1_000;
const RETRY_MS = 200;
/** Longer than an election, and than the transaction of a redrive that has crashed. */
const PATIENCE_MS = 60_000;
/** These end one transaction, but say nothing about the next. */
const LOST_TRANSACTION: readonly ErrorCode[] = [
  "STATE_CHANGED",
  "TRANSACTION_ABORTED",
  "TRANSACTION_NOT_FOUND",
  "INVALID_TRANSACTION_STATE",
  "PRODUCER_FENCED",
];

/** Options of a redrive. */
interface RedriveOptions {
  /** The dead-letter topic. */
  readonly topic: string;
  /** Rejects if one of the records must not be sent back. No transaction is open meanwhile. */
  readonly check: (records: readonly LetterRecord[]) => Promise<void>;
  /** Whether the letters of a topic count as done without being sent. */
  readonly skips?: (topic: string) => boolean;
  /** Gives the copies' timestamps. Default: each keeps its own. */
  readonly nowMs?: (() => number) | undefined;
  /** Stops the redrive after the present transaction. */
  readonly signal: Pick<AbortSignal, "aborted">;
}

/**
 * Sends dead letters back to their partitions, each once, also if redrives run side by side or
 * crash. Only a copy for a topic with a key index is sent outside the transaction, and can repeat.
 */
export class Redrive {
  readonly #cluster: RedriveCluster;
  readonly #options: RedriveOptions;
  readonly #writer: RedriveWriter;
  readonly #origins = new Map<string, OriginRules>();
  /** Shrinks with each failure, so that a slow link or a quota lets a transaction end in time. */
  #chunkRecords = CHUNK_RECORDS_MAX;
  /** The progress that was read last, and since when it has not changed. */
  #seen = { text: "", sinceMs: 0 };

  constructor(cluster: RedriveCluster, options: RedriveOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#writer = new RedriveWriter(cluster, (task) => this.#persist(task));
  }

  /**
   * Sends back at most `max` waiting records of the spans, and yields those of each transaction.
   * Records that are no dead letters only count as done.
   */
  async *sendAll(
    spans: readonly LetterSpan[],
    max = Infinity,
  ): AsyncGenerator<readonly LetterRecord[]> {
    let left = max;
    try {
      for (const span of spans) {
        while (left > 0 && !this.#options.signal.aborted) {
          const done = await this.#persist(() => this.#sendChunk(span, left));
          if (done === undefined) break;
          left -= done.length;
          yield done;
        }
      }
    } finally {
      await this.#writer.close();
    }
  }

  /**
   * Sends back one letter of a partition whose first offset is `start`. Resolves with false if the
   * letter was sent back before, or the redrive was stopped.
   */
  async sendOne(record: LetterRecord, start: number): Promise<boolean> {
    const { partition, offset } = record;
    try {
      return await this.#persist(async () => {
        const stored = await this.#storedProgress(partition);
        const progress = readProgress(stored, start);
        if (isSentBack(progress, offset)) return false;
        await this.#options.check([record]);
        const { copies } = await this.#copy([record]);
        if (this.#options.signal.aborted) return false;
        await this.#deliver(partition, copies, stored, withSent(progress, offset));
        return true;
      });
    } finally {
      await this.#writer.close();
    }
  }

  /** Resolves with undefined if the span is done, or the redrive was stopped. */
  async #sendChunk(span: LetterSpan, max: number): Promise<readonly LetterRecord[] | undefined> {
    const { partition } = span;
    const stored = await this.#storedProgress(partition);
    const progress = readProgress(stored, span.start);
    if (progress.next >= span.end) return undefined;
    const found = await this.#read({ ...span, start: progress.next });
    const waiting = found
      .filter(({ offset }) => !isSentBack(progress, offset))
      .slice(0, Math.min(max, this.#chunkRecords));
    await this.#options.check(waiting);
    const { copies, done } = await this.#copy(waiting);
    if (this.#options.signal.aborted) return undefined;
    // A span has no record if all were aborted, compacted or deleted.
    const last = done.at(-1) ?? found.at(-1);
    const doneEnd = last === undefined ? span.end : last.offset + 1;
    await this.#deliver(partition, copies, stored, doneUpTo(progress, doneEnd));
    this.#chunkRecords = Math.min(CHUNK_RECORDS_MAX, 2 * this.#chunkRecords);
    return done;
  }

  /** Letters that expire during a redrive must not hold up the others. */
  async #read(span: LetterSpan): Promise<readonly LetterRecord[]> {
    try {
      return await this.#cluster.read(this.#options.topic, span);
    } catch (error) {
      const start = Number(CodedError.from(error).details["logStartOffset"] ?? 0);
      if (start <= span.start) throw error;
      return start >= span.end ? [] : await this.#read({ ...span, start });
    }
  }

  /** Copies as many of the records as fit into one transaction. */
  async #copy(records: readonly LetterRecord[]) {
    const { skips, nowMs } = this.#options;
    const [copies, done] = [new CopyBatches(), [] as LetterRecord[]];
    for (const record of records) {
      if (copies.isFull) break;
      done.push(record);
      const letter = readDeadLetter(record.headers);
      if (letter === undefined || skips?.(letter.topic) === true) continue;
      const rules = this.#origins.get(letter.topic) ?? (await this.#lookUpOrigin(letter.topic));
      copies.add(letter, copyOfLetter(record, nowMs?.()), rules);
    }
    return { copies, done };
  }

  async #lookUpOrigin(name: string): Promise<OriginRules> {
    const { topic } = await this.#cluster.call("AdminService", "describeTopic", { name });
    const setting = (wanted: string): string | undefined =>
      topic?.config.find((entry) => entry.name === wanted)?.value;
    const rules = {
      batchBytesMax: Number(present(setting("max.message.bytes"), "a topic has a size limit")),
      takesTransactions: setting("index.keys")?.trim().toLowerCase() !== "true",
    };
    this.#origins.set(name, rules);
    return rules;
  }

  async #storedProgress(partition: number): Promise<StoredProgress> {
    const { topic } = this.#options;
    const { offsets } = await this.#cluster.call("GroupService", "fetchOffsets", {
      groupId: redriveGroupOf(topic),
      partitions: [{ topic, partitions: [partition] }],
    });
    const { offset, metadata } = present(offsets[0], "the offset that was asked for");
    const text = `${partition} ${offset} ${metadata}`;
    if (text !== this.#seen.text) this.#seen = { text, sinceMs: this.#cluster.clock.monotonicMs() };
    return { offset, metadata };
  }

  async #deliver(
    partition: number,
    copies: CopyBatches,
    stored: StoredProgress,
    progress: RedriveProgress,
  ): Promise<void> {
    const { topic } = this.#options;
    const before = { topic, partition, ...stored };
    const after = { topic, partition, ...storeProgress(progress) };
    await this.#writer.deliver({ copies, groupId: redriveGroupOf(topic), before, after });
  }

  /** Repeats a task until it succeeds, for as long as any redrive makes progress. */
  async #persist<T>(task: () => Promise<T>): Promise<T> {
    const { clock, timers } = this.#cluster;
    const startMs = clock.monotonicMs();
    for (;;) {
      try {
        return await task();
      } catch (error) {
        const waitedMs = clock.monotonicMs() - Math.max(startMs, this.#seen.sinceMs);
        if (!mayPass(error) || waitedMs >= PATIENCE_MS || this.#options.signal.aborted) throw error;
        this.#chunkRecords = Math.ceil(this.#chunkRecords / 2);
        await sleep(timers, RETRY_MS);
      }
    }
  }
}

function mayPass(error: unknown): boolean {
  if (!CodedError.is(error) || error.code === "UNKNOWN_TOPIC_OR_PARTITION") return false;
  return error.retriable || LOST_TRANSACTION.includes(error.code);
}
