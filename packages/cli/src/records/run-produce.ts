import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { CodedError, encodeUtf8, machineClock } from "@stratalog/base";
import type { Producer, ProducerRecord } from "@stratalog/client";
import { useClient } from "../commands/client-command.ts";
import type { CliContext } from "../commands/cli-context.ts";
import type { ProduceCommandOptions } from "../commands/produce-command.ts";
import { whenAborted } from "../commands/when-aborted.ts";
import { EXIT } from "../output/exit-codes.ts";
import {
  formatCount,
  formatCounted,
  formatDuration,
  formatRate,
  progressBar,
} from "../output/figures.ts";
import { utf8Of } from "./input-text.ts";
import type { JsonRecord } from "./json-record.ts";
import type { LineRecord } from "./line-record.ts";
import { LineSet } from "./line-set.ts";
import { splitLines } from "./line-splitter.ts";
import { recordReader } from "./record-reader.ts";
import { SentLines } from "./sent-lines.ts";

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
  const { output, signal, force } = context;
  const startMs = machineClock.monotonicMs();
  const run = await useClient(options, async (client) => {
    const producer = client.producer({ compression: options.compression });
    const sending = new ProduceRun(producer, { topic, options, context });
    const forget = whenAborted(force, () => output.note(sending.describeUnsettled()));
    await sending.send().finally(forget);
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
    `${formatCounted(run.storedCount, "record")} stored in ${topic} in ` +
      `${formatDuration(durationMs)} (${formatRate(run.storedCount, durationMs)})`,
  );
  if (run.emptyCount > 0) {
    output.note(`strata: ${formatCounted(run.emptyCount, "empty line")} stored as empty records`);
  }
  return EXIT.ok;
}

/** Input of a run. */
interface ProduceRequest {
  readonly topic: string;
  readonly options: ProduceCommandOptions;
  readonly context: CliContext;
}

/** Sends the lines of an input until its end or the first failure. */
class ProduceRun {
  readonly #request: ProduceRequest;
  readonly #wanted: LineSet;
  readonly #sent: SentLines;
  /** The next line to read. */
  #next = 1;
  #emptyCount = 0;

  constructor(producer: Producer, request: ProduceRequest) {
    this.#request = request;
    this.#wanted = request.options.lines ?? LineSet.all;
    this.#sent = new SentLines(producer);
  }

  /** Number of empty lines that were sent as records. */
  get emptyCount(): number {
    return this.#emptyCount;
  }

  get storedCount(): number {
    return this.#sent.storedCount;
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
      failure = error;
    }
    await this.#sent.settled();
    failure ??= this.#sent.failure;
    if (failure === undefined) return;
    const { code, message, details } = CodedError.from(failure);
    const hasStored = this.#sent.mayHaveStored;
    const text = hasStored ? `${message}; ${this.describe()}` : message;
    throw new CodedError(code, text, { details, cause: failure });
  }

  async #readAndSend(): Promise<void> {
    const { options, context } = this.#request;
    const { file, encoding } = options;
    const { output, signal } = context;
    const toRecord = recordReader(options, (text) => output.note(`strata: ${text}`));
    const addFields = this.#addSharedFields();
    const totalBytes = file === undefined ? undefined : await sizeOf(file);
    let readBytes = 0;
    for await (const lines of splitLines(utf8Of(input(file, context), encoding))) {
      for (const line of lines) {
        // Ctrl-C cuts the input off, perhaps in the middle of this line.
        if (signal.aborted || this.#sent.failure !== undefined) return;
        const record = this.#wanted.has(this.#next) ? toRecord(line, this.#next) : undefined;
        if (record !== undefined) {
          if (line.byteLength === 0) this.#emptyCount++;
          this.#sent.send(this.#next, addFields(record));
          const room = this.#sent.room();
          if (room !== undefined) await room;
        }
        readBytes += line.byteLength + 1;
        if (this.#next % PROGRESS_LINES === 0) {
          output.progress(progressOf(this.#next, readBytes, totalBytes));
        }
        this.#next++;
      }
    }
  }

  /**
   * Returns a function that adds the fields that all records share. It copies fields one by one,
   * because spreading an object costs more than a send.
   */
  #addSharedFields(): (record: JsonRecord | LineRecord) => ProducerRecord {
    const { topic, options } = this.#request;
    const { partition, header = [] } = options;
    const common = header.map(([key, value]) => ({ key, value: encodeUtf8(value) }));
    return ({ key, value, headers = [], timestamp }) => {
      const all = common.length === 0 ? headers : [...common, ...headers];
      const record: Writable<ProducerRecord> = { topic, key, value, headers: all };
      if (partition !== undefined) record.partition = partition;
      if (timestamp !== undefined) record.timestamp = timestamp;
      return record;
    };
  }
}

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

/** The bytes of the input. Errors: INVALID_REQUEST when the file cannot be read. */
async function* input(path: string | undefined, context: CliContext): AsyncIterable<Uint8Array> {
  if (path === undefined && process.stdin.isTTY) {
    context.output.note("Reading lines from the terminal; Ctrl-D ends them.");
  }
  const stream = path === undefined ? process.stdin : createReadStream(path);
  // Ends a read that waits for the keyboard at Ctrl-C.
  const forget = whenAborted(context.signal, () => void stream.destroy());
  try {
    // Without an encoding, both streams emit bytes.
    for await (const chunk of stream as AsyncIterable<Uint8Array>) yield chunk;
  } catch (error) {
    if (context.signal.aborted) return;
    const reason = error instanceof Error ? error.message : String(error);
    throw new CodedError("INVALID_REQUEST", `cannot read the input: ${reason}`, { cause: error });
  } finally {
    forget();
  }
}
