import { fstatSync, writeFileSync } from "node:fs";
import { inertLine, inertText } from "@stratalog/base";
import { DataLines } from "./data-lines.ts";

/**
 * Output of a command: data goes to standard output, messages go to standard error. Any text may
 * hold a client's, so its control characters leave as escapes, also into a pipe such as `| tail`.
 */
export interface Output {
  /** A line of data, on standard output. */
  line(text: string): void;
  /** A line of keys and values with tabs between: exact bytes, or on a terminal inert text or hex. */
  fields(fields: readonly Uint8Array[]): void;
  /** Writes and empties `lines`. Says whether they have left the process, by a promise if that takes time. */
  write(lines: DataLines): boolean | Promise<boolean>;
  /** A message, on standard error. */
  note(text: string): void;
  /** Replaces the current progress line; shown on a terminal only. */
  progress(text: string): void;
}

/** Maximum width of a progress line. */
const PROGRESS_COLUMNS = 79;

/** The process's own streams. */
export class ProcessOutput implements Output {
  readonly #onBroken: () => void;
  #progressLength = 0;
  #isFile: boolean | undefined;

  /**
   * `onBroken` is called within the call that fails. Node's error event comes later: a loop
   * over buffered records could run through thousands by then.
   */
  constructor(onBroken: () => void) {
    this.#onBroken = onBroken;
  }

  line(text: string): void {
    this.#write(`${inertText(text)}\n`);
  }

  fields(fields: readonly Uint8Array[]): void {
    const lines = new DataLines();
    lines.fields(fields);
    this.#write(lines.take());
  }

  write(lines: DataLines): boolean | Promise<boolean> {
    if ((this.#isFile ??= fstatSync(process.stdout.fd).isFile()))
      return this.#writeToFile(lines.take());
    const outcome = new Promise<boolean>((resolve) => {
      this.#write(lines.take(), (error) => {
        if (error) this.#onBroken();
        resolve(!error);
      });
    });
    if (process.stdout.errored !== null) return false;
    // Node keeps what a full pipe does not take.
    return process.stdout.writableLength === 0 || outcome;
  }

  note(text: string): void {
    this.#clear();
    process.stderr.write(`${inertText(text)}\n`);
  }

  progress(text: string): void {
    if (!process.stderr.isTTY) return;
    // A wrapped line cannot be replaced. Some terminals report 0 columns.
    const columns = (process.stderr.columns || PROGRESS_COLUMNS + 1) - 1;
    const shown = inertLine(text).slice(0, Math.min(PROGRESS_COLUMNS, columns));
    process.stderr.write(`\r${shown.padEnd(this.#progressLength)}`);
    this.#progressLength = shown.length;
  }

  /** Clears the progress line. */
  end(): void {
    this.#clear();
  }

  #write(data: string | Uint8Array, onDone?: (error?: Error | null) => void): void {
    this.#clear();
    process.stdout.write(data, onDone);
    if (process.stdout.errored !== null) this.#onBroken();
  }

  /** Node's stream reports success for a write of which a full disk has taken only a part. */
  #writeToFile(bytes: Uint8Array): boolean {
    this.#clear();
    try {
      writeFileSync(process.stdout.fd, bytes);
      return true;
    } catch (error) {
      process.stdout.emit("error", error);
      this.#onBroken();
      return false;
    }
  }

  #clear(): void {
    if (this.#progressLength === 0) return;
    // Erases to the end: the terminal may have written ^C behind the text.
    process.stderr.write("\r\u001B[K");
    this.#progressLength = 0;
  }
}
