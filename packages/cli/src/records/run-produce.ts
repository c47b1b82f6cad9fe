import { stat } from "node:fs/promises";
import { CodedError, encodeUtf8, machineClock } from "@stratalog/base";
import type { ProducerRecord, Stratalog } from "@stratalog/client";
import { isCompacted } from "@stratalog/metadata";
import { isErasureRecord } from "@stratalog/record-batch";
import { useClient } from "../shared/client-command.ts";
import type { CliContext } from "../shared/cli-context.ts";
import { whenAborted } from "../shared/when-aborted.ts";
import { EXIT } from "../output/exit-codes.ts";
import {
  formatCount,
  formatCounted,
  formatDuration,
  formatRate,
  progressBar,
} from "../output/figures.ts";
import { CopyChecks } from "./copy-checks.ts";
import type { InputHeaders, InputRecord } from "./input-record.ts";
import { LineSet } from "../shared/line-set.ts";
import { LoadOrder } from "./load-order.ts";
import { MarkCheck } from "./mark-check.ts";
import type { ProduceCommandOptions } from "./produce-options.ts";
import { idOfLine } from "./record-id.ts";
import { RecordPlacement } from "./record-placement.ts";
import { highestPartitionIn, readInput } from "./produce-input.ts";
import { type PlaceListener, SentLines } from "./sent-lines.ts";
import { inputEncoding } from "./schemas/input-encoding.ts";

const PROGRESS_LINES = 1000;

/**
 * Runs `strata produce` and resolves to its exit code. Ctrl-C ends the input; lines read before it
 * are stored. An invalid line, or one that cannot be stored, ends the command after the lines
 * before it. A command that ends early names the lines that are left.
 */
export async function runProduce(
  topic: string,
  options: ProduceCommandOptions,
  context: CliContext,
): Promise<number> {
  const { output, signal } = context;
  const startMs = machineClock.monotonicMs();
  const run = await useClient(options, async (client) => {
    const sending = await sendInput(client, { topic, options, context });
    // Without a record nothing has checked that the topic exists; this call does.
    if (sending.storedCount === 0 && !signal.aborted) {
      await client.admin().listOffsets({ topic, at: "latest" }, { signal });
    }
    return sending;
  });
  if (signal.aborted) {
    output.note(run.describe());
    return EXIT.interrupted;
  }
  const durationMs = machineClock.monotonicMs() - startMs;
  output.note(
    `${formatCounted(run.newCount, "record")} stored in ${topic} in ` +
      `${formatDuration(durationMs)} (${formatRate(run.storedCount, durationMs)})${run.duplicatesText}`,
  );
  if (run.emptyCount > 0) {
    output.note(`strata: ${formatCounted(run.emptyCount, "empty line")} stored as empty records`);
  }
  return EXIT.ok;
}

/** Sends an input until its end or Ctrl-C; rejects with the first failure and the lines left. */
export async function sendInput(client: Stratalog, request: ProduceRequest): Promise<ProduceRun> {
  const { output, force } = request.context;
  const run = new ProduceRun(client, request);
  const forget = whenAborted(force, () => output.note(run.describeUnsettled()));
  await run.send().finally(forget);
  return run;
}

/** Input of a run. */
interface ProduceRequest {
  readonly topic: string;
  readonly options: ProduceCommandOptions;
  readonly context: CliContext;
  /** Changes the headers of a line's record, or throws to refuse the line. */
  readonly headersOf?: (headers: InputHeaders, line: number) => InputHeaders;
  readonly onPlace?: PlaceListener;
}

/** Sends the lines of an input until its end or the first failure. */
class ProduceRun {
  readonly #request: ProduceRequest;
  readonly #wanted: LineSet;
  readonly #sent: SentLines;
  readonly #placement: RecordPlacement;
  readonly #copyChecks: CopyChecks;
  readonly #marks: MarkCheck;
  readonly #order: LoadOrder;
  /** The next line to read. */
  #next = 1;
  #emptyCount = 0;

  constructor(client: Stratalog, request: ProduceRequest) {
    const { topic, options, context } = request;
    const { output, signal } = context;
    this.#request = request;
    this.#wanted = options.lines ?? LineSet.all;
    this.#marks = new MarkCheck(client, topic, signal);
    this.#sent = new SentLines(client.producer({ compression: options.compression }), {
      onPlace: (partition, offset) => {
        this.#marks.onStored(partition, offset);
        request.onPlace?.(partition, offset);
      },
      batchPerTimestamp: options.keepTimeOrder === true,
    });
    this.#order = new LoadOrder((text) => output.note(`strata: ${text}`));
    this.#copyChecks = new CopyChecks(client, context);
    this.#placement = new RecordPlacement(topic, options, {
      target: async () => {
        const { partitions, config } = await client.admin().describeTopic(topic, { signal });
        const settings = Object.fromEntries(config.map(({ name, value }) => [name, value]));
        const isKeyBound = isCompacted(settings) || Number(settings["message.id.window.ms"]) > 0;
        return { partitionCount: partitions.length, isKeyBound };
      },
      // A list needs no right on the other topic; it leaves out what the user may not see.
      otherPartitionCount: async (name) =>
        (await client.admin().listTopics({ prefix: name, signal })).find(
          (each) => each.name === name,
        )?.partitionCount,
      highestInInput: () => highestPartitionIn(options, context),
      note: (text) => output.note(`strata: ${text}`),
    });
  }

  /** Number of empty lines that were sent as records. */
  get emptyCount(): number {
    return this.#emptyCount;
  }

  get storedCount(): number {
    return this.#sent.storedCount;
  }

  /** Number of acknowledged lines that were no duplicates. */
  get newCount(): number {
    return this.#sent.storedCount - this.#sent.duplicateCount;
  }

  /** The end of a summary; empty for a run without message ids or duplicates. */
  get duplicatesText(): string {
    const { id, idField } = this.#request.options;
    const { duplicateCount } = this.#sent;
    if ((id ?? idField) === undefined && duplicateCount === 0) return "";
    return `; ${formatCounted(duplicateCount, "duplicate")} left out`;
  }

  get firstStored(): SentLines["firstStored"] {
    return this.#sent.firstStored;
  }

  /** The progress so far, and the option that continues from there. */
  describe(): string {
    return this.#sent.describe(this.#wanted, this.#next);
  }

  /** The progress for a forced exit, which does not wait for the lines in flight. */
  describeUnsettled(): string {
    const stored = formatCounted(this.storedCount, "record");
    return `${stored} stored for certain, of the first ${formatCounted(this.#next, "line")}`;
  }

  /** Sends the lines and waits until each is stored; rejects with the first failure. */
  async send(): Promise<void> {
    let failure: unknown;
    try {
      await this.#readAndSend();
    } catch (error) {
      // Ctrl-C cuts the input off, perhaps within quotes.
      if (!this.#request.context.signal.aborted) failure = error;
    }
    await this.#sent.settled();
    this.#placement.end();
    failure ??= this.#sent.failure;
    if (failure === undefined) return;
    const { code, message, details } = CodedError.from(failure);
    const hasStored = this.#sent.mayHaveStored;
    const text = hasStored ? `${message}; ${this.describe()}` : message;
    throw new CodedError(code, text, { details, cause: failure });
  }

  async #readAndSend(): Promise<void> {
    const { options, context } = this.#request;
    const { output, signal } = context;
    const addFields = this.#addSharedFields();
    const encode = await inputEncoding(options);
    const totalBytes = options.file === undefined ? undefined : await sizeOf(options.file);
    let readBytes = 0;
    for await (const entries of readInput(options, context)) {
      for (const { line, lineCount, sizeBytes, toRecord } of entries) {
        // Ctrl-C cuts the input off, perhaps in the middle of this line.
        if (signal.aborted || this.#sent.failure !== undefined) return;
        const read = this.#wanted.has(line) ? toRecord() : undefined;
        if (read !== undefined) {
          const encoded = encode(read, line);
          const record = encoded instanceof Promise ? await encoded : encoded;
          const prepared = this.#placement.prepare(record);
          if (prepared !== undefined) await prepared;
          if (sizeBytes === 0) this.#emptyCount++;
          const sent = addFields(record, this.#placement.partitionOf(record, line), line);
          const checked = this.#checkCopy(sent);
          if (checked !== undefined) await checked;
          const timed = this.#checkTime(line, sent);
          if (timed !== undefined) await timed;
          if (!isErasureRecord(sent)) this.#sent.send(line, sent);
          else if (!(await this.#sendMark(line, sent))) return;
          const backpressure = this.#sent.backpressure();
          if (backpressure !== undefined) await backpressure;
        }
        readBytes += sizeBytes + 1;
        if (line % PROGRESS_LINES === 0) output.progress(progressOf(line, readBytes, totalBytes));
        this.#next = line + lineCount;
      }
    }
  }

  /** Resolves to false if an earlier line has failed meanwhile. */
  async #sendMark(line: number, record: LineRecord): Promise<boolean> {
    const { key, id, timestamp } = record;
    const mark = { key: key as Uint8Array, id, timestampMs: timestamp?.getTime() };
    const verdict = await this.#marks.check(mark, line, () => this.#sent.settled());
    if (this.#sent.failure !== undefined) return false;
    if (verdict === "duplicate") this.#sent.skipDuplicate();
    else this.#sent.send(line, record);
    return true;
  }

  /** A record with an id of its own is deduplicated, whatever its headers say. */
  #checkCopy({ topic, id, headers }: LineRecord): Promise<void> | undefined {
    return id === undefined ? this.#copyChecks.checkId(topic, headers) : undefined;
  }

  #checkTime(line: number, record: LineRecord): Promise<void> | undefined {
    const { topic, partition } = record;
    const timestamp = record.timestamp?.getTime();
    if (timestamp === undefined) return undefined;
    const keepsOrder = this.#request.options.keepTimeOrder === true;
    this.#order.see({ line, timestamp, partition }, !keepsOrder && this.#sent.pendingCount > 0);
    return this.#copyChecks.checkLoadedTime(topic, timestamp);
  }

  /**
   * Returns a function that adds the fields that all records share. It copies fields one by one,
   * because spreading an object costs more than a send.
   */
  #addSharedFields(): (
    record: InputRecord,
    partition: number | undefined,
    line: number,
  ) => LineRecord {
    const { topic, options, headersOf } = this.#request;
    const { header = [] } = options;
    const common = header.map(([key, value]) => ({ key, value: encodeUtf8(value) }));
    return ({ key, value, headers = [], timestamp, id }, partition, line) => {
      const own = common.length === 0 ? headers : [...common, ...headers];
      const all = headersOf === undefined ? own : headersOf(own, line);
      const record: Writable<LineRecord> = { topic, key, value, headers: all };
      // The input may be a copy of a topic, whose message ids are in its headers.
      if (all.length > 0) record.keepIdHeader = true;
      if (partition !== undefined) record.partition = partition;
      if (timestamp !== undefined) record.timestamp = new Date(timestamp);
      if (id !== undefined) record.id = id;
      else if (options.id !== undefined) record.id = idOfLine(options.id, line);
      return record;
    };
  }
}

type LineRecord = ProducerRecord & { readonly headers: InputHeaders; readonly timestamp?: Date };
type Writable<T> = { -readonly [Name in keyof T]: T[Name] };

/** Size of a file for the progress bar; undefined for a pipe. */
async function sizeOf(path: string): Promise<number | undefined> {
  // A missing file is reported by the read that follows.
  const found = await stat(path).catch(() => undefined);
  return found?.isFile() === true ? found.size : undefined;
}

function progressOf(count: number, readBytes: number, totalBytes: number | undefined): string {
  if (totalBytes === undefined) return `${formatCount(count)} lines read`;
  return `${progressBar(readBytes, totalBytes)} bytes`;
}
