import { machineTimers } from "@stratalog/base";
import type { ConsumedRecord } from "@stratalog/client";
import type { CliContext } from "../shared/cli-context.ts";
import { whenAborted } from "../shared/when-aborted.ts";
import { DataLines } from "../output/data-lines.ts";
import type { DecodedParts, RecordDecoding } from "./schemas/record-decoding.ts";
import { recordAsFields, recordAsJson } from "./record-text.ts";

const LINE_FEED = 0x0a;
/** The size of a pipe's buffer on Linux. */
const WRITE_BYTES = 64 * 1024;
/** After Ctrl-C, a reader of the output that has stopped holds the command up for this long. */
const LAST_WRITE_MS = 1_000;

/** A record of any reader. */
export type AnyRecord = ConsumedRecord<unknown, unknown>;

/** What to print, and who learns of it. */
export interface PrinterOptions {
  readonly max?: number;
  readonly json?: boolean;
  /** Called when the output has accepted all records so far. It writes them before the process ends. */
  readonly onPrinted?: () => void;
  /** Called when all records so far have left the process. */
  readonly onWritten?: () => void;
}

/**
 * Prints one line for each record. Lines gather until they fill a write, or until the caller waits
 * for something. The caller must await each promise that it gets before it prints more.
 */
export class RecordPrinter {
  readonly #options: PrinterOptions;
  readonly #context: CliContext;
  readonly #decode: RecordDecoding | undefined;
  readonly #lines = new DataLines(4 * WRITE_BYTES);
  #count = 0;
  #hasWarned = false;
  #isFlushPlanned = false;
  /** Set while the reader of the output has not taken the last write. */
  #writing: Promise<void> | undefined;

  constructor(options: PrinterOptions, context: CliContext, decode: RecordDecoding | undefined) {
    this.#options = options;
    this.#context = context;
    this.#decode = decode;
  }

  /** True after `max` records, after Ctrl-C, and when the output is closed. */
  get isOver(): boolean {
    return this.#count === this.#options.max || this.#context.signal.aborted;
  }

  /** Returns a promise only if the next record has to wait. */
  print(record: AnyRecord): Promise<void> | undefined {
    if (this.#decode !== undefined) return this.#printDecoded(record, this.#decode);
    this.#add(record, undefined);
    if (this.#lines.sizeBytes >= WRITE_BYTES) return this.flush();
    if (!this.#isFlushPlanned) this.#planFlush();
    return this.#writing;
  }

  /** Writes the gathered lines. Resolves when they have left, so that a slow reader slows the command. */
  flush(): Promise<void> | undefined {
    if (this.#lines.sizeBytes === 0) return this.#writing;
    const outcome = this.#context.output.write(this.#lines);
    if (outcome === false) return undefined;
    this.#options.onPrinted?.();
    if (outcome === true) {
      this.#options.onWritten?.();
      return undefined;
    }
    const writing = this.#awaitWrite(outcome).then(() => {
      if (this.#writing === writing) this.#writing = undefined;
    });
    return (this.#writing = writing);
  }

  #planFlush(): void {
    this.#isFlushPlanned = true;
    machineTimers.endOfTurn(() => {
      this.#isFlushPlanned = false;
      void this.flush();
    });
  }

  /** No lines may gather while the registry is asked, because its warnings would overtake them. */
  async #printDecoded(record: AnyRecord, decode: RecordDecoding): Promise<void> {
    this.#add(record, await decode(record));
    await this.flush();
  }

  #add(record: AnyRecord, decoded: DecodedParts | undefined): void {
    const { keyBytes: key, valueBytes: value } = record;
    this.#count++;
    if (this.#options.json === true) {
      const { topic, partition, offset, timestamp: timestampMs, headers } = record;
      const printed = { topic, partition, offset, timestampMs, key, value, headers };
      return this.#lines.line(recordAsJson(printed, decoded));
    }
    const fields = recordAsFields({ key, value }, decoded);
    this.#lines.fields(fields);
    if (this.#hasWarned || !fields.some(hasLineFeed)) return;
    this.#hasWarned = true;
    void this.flush();
    this.#context.output.note(
      `strata: the record at offset ${record.offset} of partition ${record.partition} has a line ` +
        "feed in it; only --json keeps such records apart",
    );
  }

  async #awaitWrite(outcome: Promise<boolean>): Promise<void> {
    const count = this.#count;
    let forget = (): void => {};
    const isWritten = await new Promise<boolean>((resolve) => {
      void outcome.then(resolve);
      const giveUp = (): void => resolve(false);
      forget = whenAborted(this.#context.signal, () => machineTimers.after(LAST_WRITE_MS, giveUp));
    });
    forget();
    if (isWritten && count === this.#count) this.#options.onWritten?.();
  }
}

function hasLineFeed(field: Uint8Array): boolean {
  return field.includes(LINE_FEED);
}
