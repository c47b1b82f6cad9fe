import { CodedError } from "@stratalog/base";
import { readDeadLetter, type Stratalog } from "@stratalog/client";
import { type LetterRecord, Redrive, redriveGroupOf } from "@stratalog/client/internal";
import { CommanderError } from "commander";
import { noteUnlessAllowed } from "../access/permissions-of.ts";
import { formatCounted } from "../output/figures.ts";
import type { CopyChecks } from "../records/copy-checks.ts";
import {
  type DeadLetterTopic,
  describeDeadLetters,
  readLetters,
  waitingCount,
} from "./dead-letter-topic.ts";
import { LetterOrigins, type OriginOptions } from "./letter-origins.ts";
import { letterRecordOf, redriveClusterOf } from "./redrive-cluster.ts";

/** A dry run checks this many letters at a time, because a check may read their topic. */
const CHECKED_TOGETHER = 200;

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
  readonly onStart: (state: DeadLetterTopic) => void;
  readonly onProgress: (sentCount: number, waitingCount: number) => void;
}

/**
 * Sends dead letters back to their original partitions, up to the end that the topic has at the
 * start. Later records, perhaps letters that failed again, are left to the next redrive.
 */
export async function redrive(client: Stratalog, options: RedriveOptions): Promise<RedriveResult> {
  const state = await describeDeadLetters(client, options.topic, options.signal);
  options.onStart(state);
  const run = new RedriveRun(client, options);
  await (options.isDryRun ? run.count(state) : run.send(state));
  return run;
}

function stoppedHalfWay(error: unknown, doneCount: number): unknown {
  if (doneCount === 0 || error instanceof CommanderError) return error;
  const { code, message, details } = CodedError.from(error);
  const text = `${formatCounted(doneCount, "record")} sent back; run the same command to send the rest`;
  return new CodedError(code, `${message}; ${text}`, { details, cause: error });
}

class RedriveRun implements RedriveResult {
  readonly counts = new Map<string, number>();
  skippedCount = 0;
  indexedCount = 0;
  readonly #client: Stratalog;
  readonly #options: RedriveOptions;
  readonly #origins: LetterOrigins;
  #doneCount = 0;

  constructor(client: Stratalog, options: RedriveOptions) {
    this.#client = client;
    this.#options = options;
    this.#origins = new LetterOrigins(client, options);
  }

  /** Counts what `send` would send, and warns if the user may not send it. */
  async count(state: DeadLetterTopic): Promise<void> {
    const { topic, max, signal } = this.#options;
    const chunk: LetterRecord[] = [];
    const countChunk = async (): Promise<void> => {
      await this.#check(chunk);
      for (const record of chunk.splice(0)) this.#tally(record);
    };
    for await (const consumed of readLetters(this.#client, state, { signal })) {
      chunk.push(letterRecordOf(consumed));
      if (this.#doneCount + chunk.length >= max) break;
      if (chunk.length >= CHECKED_TOGETHER) await countChunk();
    }
    await countChunk();
    if (this.#doneCount === 0) return;
    const writes = [...this.counts.keys()].map((name) => ({ operation: "produce", name }) as const);
    const commit = { operation: "commitOffsets", name: redriveGroupOf(topic) } as const;
    await noteUnlessAllowed(this.#client, [commit, ...writes], this.#options);
  }

  async send(state: DeadLetterTopic): Promise<void> {
    const { topic, max, hasNewTimestamp, onProgress, signal } = this.#options;
    const work = new Redrive(redriveClusterOf(this.#client, signal), {
      topic,
      check: (records) => this.#check(records),
      skips: (origin) => this.#origins.skips(origin),
      nowMs: hasNewTimestamp ? await this.#client.checkedClock() : undefined,
      signal,
    });
    const spans = state.partitions
      .filter((each) => each.waitingCount > 0)
      .map(({ partition, start, end }) => ({ partition, start, end }));
    try {
      for await (const records of work.sendAll(spans, max)) {
        for (const record of records) this.#tally(record);
        onProgress(this.#doneCount, waitingCount(state));
      }
    } catch (error) {
      const isInterrupted = signal.aborted && !(error instanceof CommanderError);
      if (!isInterrupted) throw stoppedHalfWay(error, this.#doneCount);
    }
  }

  /** Refuses, or warns about, letters that would repeat, replace or precede a record. */
  async #check(records: readonly LetterRecord[]): Promise<void> {
    await this.#origins.check(records);
    for (const { headers } of records) {
      const topic = readDeadLetter(headers)?.topic;
      if (topic === undefined || this.#origins.skips(topic)) continue;
      await this.#options.copyChecks.checkId(topic, headers);
      if (!this.#options.hasNewTimestamp) await this.#options.copyChecks.checkRedrivenTime(topic);
    }
  }

  #tally({ headers }: LetterRecord): void {
    const topic = readDeadLetter(headers)?.topic;
    this.#doneCount++;
    if (topic === undefined) this.skippedCount++;
    else if (this.#origins.skips(topic)) this.indexedCount++;
    else this.counts.set(topic, (this.counts.get(topic) ?? 0) + 1);
  }
}
