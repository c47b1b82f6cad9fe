import { CodedError, machineTimers, type Timer } from "@stratalog/base";
import {
  type ConsumedRecord,
  type Producer,
  readDeadLetter,
  type Stratalog,
} from "@stratalog/client";
import { redriveGroupOf } from "@stratalog/client/internal";
import { CommanderError } from "commander";
import { noteUnlessAllowed } from "../access/permissions-of.ts";
import { whenAborted } from "../shared/when-aborted.ts";
import { formatCounted } from "../output/figures.ts";
import type { CopyChecks } from "../records/copy-checks.ts";
import {
  type DeadLetterTopic,
  describeDeadLetters,
  redrivenOffsets,
  waitingCount,
} from "./dead-letter-topic.ts";
import { LetterOrigins, type OriginOptions } from "./letter-origins.ts";
import { redrivenCopy } from "./redriven-copy.ts";

/** The result of a redrive or of a dry run. */
export interface RedriveResult {
  /** Number of records sent back, by their original topic. */
  readonly counts: ReadonlyMap<string, number>;
  /** Records that are no dead letters, which a redrive skips. */
  readonly skippedCount: number;
  /** Dead letters of topics with a key index that were skipped on request. */
  readonly indexedCount: number;
}

/** Options of a redrive. */
export interface RedriveOptions extends OriginOptions {
  readonly topic: string;
  readonly max: number;
  /** Count without sending. */
  readonly isDryRun: boolean;
  /** Whether records get the present time instead of their old timestamps. */
  readonly hasNewTimestamp: boolean;
  readonly copyChecks: CopyChecks;
  readonly note: (text: string) => void;
  readonly onStart: (state: DeadLetterTopic) => void;
  readonly onProgress: (sentCount: number, waiting: bigint) => void;
}

/** Records between two commits: the most that a crash causes to be sent twice. */
const CHUNK_RECORDS = 100;
const POLL_MS = 500;

/**
 * Sends dead letters back to their original partitions, up to the end that the topic has
 * at the start. Progress is committed through a consumer group: an interrupted redrive can
 * continue, and two concurrent ones share the work.
 */
export async function redrive(client: Stratalog, options: RedriveOptions): Promise<RedriveResult> {
  const state = await describeDeadLetters(client, options.topic, options.signal);
  options.onStart(state);
  const work = new Redrive(client, options, waitingCount(state));
  const ends = new Map(state.partitions.map(({ partition, end }) => [partition, end]));
  if (options.isDryRun) {
    await work.count(
      new Map(state.partitions.map(({ partition, next }) => [partition, next])),
      ends,
    );
    return work;
  }
  // An empty partition gets no commit, so the redrive must not wait for one.
  for (const { partition, next, end } of state.partitions) if (next >= end) ends.delete(partition);
  if (ends.size === 0) return work;
  try {
    await work.send(ends);
  } catch (error) {
    throw stoppedHalfWay(error, work.doneCount);
  }
  return work;
}

function stoppedHalfWay(error: unknown, doneCount: number): unknown {
  if (doneCount === 0 || error instanceof CommanderError) return error;
  const { code, message, details } = CodedError.from(error);
  const text = `${formatCounted(doneCount, "record")} sent back; run the same command to send the rest`;
  return new CodedError(code, `${message}; ${text}`, { details, cause: error });
}

class Redrive implements RedriveResult {
  readonly counts = new Map<string, number>();
  skippedCount = 0;
  indexedCount = 0;
  /** Number of records whose progress is committed. */
  doneCount = 0;
  readonly #client: Stratalog;
  readonly #options: RedriveOptions;
  readonly #origins: LetterOrigins;
  /** Number of records that were not yet sent back when the redrive began. */
  readonly #waiting: bigint;
  #seenCount = 0;

  constructor(client: Stratalog, options: RedriveOptions, waiting: bigint) {
    this.#client = client;
    this.#options = options;
    this.#origins = new LetterOrigins(client, options);
    this.#waiting = waiting;
  }

  /** Counts what `send` would send, and warns if the user may not send it. */
  async count(
    starts: ReadonlyMap<number, bigint>,
    ends: ReadonlyMap<number, bigint>,
  ): Promise<void> {
    const { topic, signal } = this.#options;
    const from = { offsets: Object.fromEntries(starts) };
    const to = { offsets: Object.fromEntries(ends) };
    for await (const record of this.#client.replay({ topic, from, to, signal })) {
      await this.#check([record]);
      this.#tally(record);
      if (this.#isAtMax) break;
    }
    if (this.#seenCount === 0) return;
    const writes = [...this.counts.keys()].map((name) => ({ operation: "produce", name }) as const);
    const join = { operation: "joinGroup", name: redriveGroupOf(topic) } as const;
    await noteUnlessAllowed(this.#client, [join, ...writes], this.#options);
  }

  async send(ends: ReadonlyMap<number, bigint>): Promise<void> {
    const { topic, signal } = this.#options;
    await using producer = this.#client.producer();
    await using consumer = this.#client.consumer({
      group: redriveGroupOf(topic),
      topics: [topic],
      // Dead letters that have expired since the last redrive must not hold up the others.
      autoOffsetReset: "earliest",
      commit: "manual",
    });
    const close = (): void => void consumer.close();
    const forget = whenAborted(signal, close);
    const endWatch = this.#watch(ends, close);
    try {
      for await (const batch of consumer.batches({ max: CHUNK_RECORDS })) {
        const { partition } = batch;
        const end = ends.get(partition) ?? 0n;
        const letters = [...batch].filter(({ offset }) => offset < end);
        if (letters.length > 0 && !this.#isAtMax && !signal.aborted) {
          const done = await this.#sendBack(producer, letters);
          await consumer.commit([{ topic, partition, offset: done }]);
          this.doneCount = this.#seenCount;
        }
        // Later records, perhaps letters that failed again, are left to the next redrive.
        if (batch.endOffset >= end) consumer.pause([{ topic, partition }]);
        if (this.#isAtMax || signal.aborted) break;
        // Compaction may have removed the last letters before the end, in favour of later ones.
        if (batch.endOffset > end && !(await this.#isComplete(new Map([[partition, end]])))) {
          await consumer.commit([{ topic, partition, offset: end }]);
        }
        if (await this.#isComplete(ends)) break;
      }
    } finally {
      endWatch();
      forget();
    }
  }

  /**
   * Calls back once every partition has been sent back up to its end: another redrive of the topic
   * may do the last ones. Gives a function that ends the watch.
   */
  #watch(ends: ReadonlyMap<number, bigint>, onComplete: () => void): () => void {
    let timer: Timer;
    let isOver = false;
    const poll = async (): Promise<void> => {
      // A failed check is repeated by the next poll.
      const isComplete = await this.#isComplete(ends).catch(() => false);
      if (isOver) return;
      if (isComplete) onComplete();
      else schedulePoll();
    };
    const schedulePoll = (): void => {
      timer = machineTimers.after(POLL_MS, () => void poll());
    };
    schedulePoll();
    return () => {
      isOver = true;
      timer.cancel();
    };
  }

  get #isAtMax(): boolean {
    return this.#seenCount >= this.#options.max;
  }

  /** Resolves to the offset after the last record that was sent back. */
  async #sendBack(producer: Producer, chunk: readonly ConsumedRecord[]): Promise<bigint> {
    const { max, hasNewTimestamp, onProgress } = this.#options;
    let done = 0n;
    const sends: Promise<unknown>[] = [];
    const records = chunk.slice(0, max - this.#seenCount);
    await this.#check(records);
    for (const record of records) {
      done = record.offset + 1n;
      const letter = this.#tally(record);
      if (letter === undefined) continue;
      sends.push(producer.send(redrivenCopy(record, letter, hasNewTimestamp)));
    }
    await Promise.all(sends);
    onProgress(this.#seenCount, this.#waiting);
    return done;
  }

  /** Refuses, or warns about, letters that would repeat, replace or precede a record. */
  async #check(records: readonly ConsumedRecord[]): Promise<void> {
    await this.#origins.check(records);
    for (const { headers } of records) {
      const topic = readDeadLetter(headers)?.topic;
      if (topic === undefined || this.#origins.skips(topic)) continue;
      await this.#options.copyChecks.checkId(topic, headers);
      if (!this.#options.hasNewTimestamp) await this.#options.copyChecks.checkRedrivenTime(topic);
    }
  }

  /** Counts a record, and returns its origin if it is to be sent back. */
  #tally(record: ConsumedRecord): ReturnType<typeof readDeadLetter> {
    const letter = readDeadLetter(record.headers);
    this.#seenCount++;
    if (letter !== undefined && this.#origins.skips(letter.topic)) {
      this.indexedCount++;
      return undefined;
    }
    if (letter === undefined) this.skippedCount++;
    else this.counts.set(letter.topic, (this.counts.get(letter.topic) ?? 0) + 1);
    return letter;
  }

  /** Whether the group's committed offsets have reached `ends` in every partition. */
  async #isComplete(ends: ReadonlyMap<number, bigint>): Promise<boolean> {
    const { topic, signal } = this.#options;
    const redriven = await redrivenOffsets(this.#client, topic, signal);
    return [...ends].every(([partition, end]) => (redriven.get(partition) ?? 0n) >= end);
  }
}
