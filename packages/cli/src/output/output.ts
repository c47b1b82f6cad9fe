import { inertLine, inertText } from "@stratalog/base";
import { shownBytes } from "./terminal-text.ts";

/**
 * Output of a command: data goes to standard output, messages go to standard error. Any text may
 * hold a client's, so its control characters leave as escapes, also into a pipe such as `| tail`.
 */
export interface Output {
  /** A line of data, on standard output. */
  line(text: string): void;
  /** A line of keys and values with tabs between: exact bytes, or on a terminal inert text or hex. */
  fields(fields: readonly Uint8Array[]): void;
  /** A message, on standard error. */
  note(text: string): void;
  /** Replaces the current progress line; shown on a terminal only. */
  progress(text: string): void;
}

/** Maximum width of a progress line. */
const PROGRESS_COLUMNS = 79;
const TAB = Uint8Array.of(0x09);
const LINE_FEED = Uint8Array.of(0x0a);

/** The process's own streams. */
export class ProcessOutput implements Output {
  readonly #onBroken: () => void;
  #progressLength = 0;

  /**
   * `onBroken` is called within the `line` call that fails. Node's error event comes later: a loop
   * over buffered records could run through thousands by then.
   */
  constructor(onBroken: () => void) {
    this.#onBroken = onBroken;
  }

  line(text: string): void {
    this.#write(`${inertText(text)}\n`);
  }

  fields(fields: readonly Uint8Array[]): void {
    if (process.stdout.isTTY) return this.#write(`${fields.map(shownBytes).join("\t")}\n`);
    const parts: Uint8Array[] = [];
    for (const field of fields) parts.push(field, TAB);
    parts.splice(-1, 1, LINE_FEED);
    this.#write(Buffer.concat(parts));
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

  #write(data: string | Uint8Array): void {
    this.#clear();
    process.stdout.write(data);
    if (process.stdout.errored !== null) this.#onBroken();
  }

  #clear(): void {
    if (this.#progressLength === 0) return;
    // Erases to the end: the terminal may have written ^C behind the text.
    process.stderr.write("\r\u001B[K");
    this.#progressLength = 0;
  }
}
