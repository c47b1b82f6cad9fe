import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { CodedError } from "@stratalog/base";
import type { CliContext } from "../shared/cli-context.ts";
import { whenAborted } from "../shared/when-aborted.ts";
import type { CsvFormat } from "./csv-records.ts";
import { BINARY } from "../shared/encoding-name.ts";
import { binaryFormatOf, INDENTED_JSON, textFormatOf } from "./file-format.ts";
import { type InputEntry, type WarnOnce, warningOnce } from "./input-record.ts";
import { utf8Of } from "./input-text.ts";
import { splitLines } from "./line-splitter.ts";
import { type RecordFormat, recordReader } from "./record-reader.ts";

type Chunks = AsyncIterable<Uint8Array>;

/** Where an input is, and how it becomes records. */
interface InputOptions extends RecordFormat, CsvFormat {
  readonly file?: string | undefined;
  readonly csv?: boolean | undefined;
  /** The caller judges the whole input itself, so there are no warnings about its format. */
  readonly isQuiet?: boolean;
  /** Refuses JSON that spans several lines, whose single lines mean nothing. */
  readonly refusesIndentedJson?: boolean;
}

/** The entries of a file or of standard input, those of a chunk together. */
export async function* readInput(
  options: InputOptions,
  context: CliContext,
): AsyncIterable<readonly InputEntry[]> {
  const { file, encoding, csv, json, keyField, idField } = options;
  const name = file ?? "the input";
  const note = (text: string): void => {
    if (options.isQuiet !== true) context.output.note(`strata: ${text}`);
  };
  const once = warningOnce(note);
  const takesAnyLine = csv !== true && json !== true && (keyField ?? idField) === undefined;
  let isBinary = false;
  // Advice on encodings and line ends would mislead about a file that is no text.
  const warn: WarnOnce = (kind, text) => void (isBinary || once(kind, text));
  const bytes = withStart(bytesOf(file, context), (start) => {
    const format = encoding === BINARY ? undefined : binaryFormatOf(start);
    if (format === undefined) return;
    if (!takesAnyLine) throw new CodedError("INVALID_REQUEST", `${name} is ${format}`);
    isBinary = true;
    note(`${name} is split at each line feed, but it is ${format}`);
  });
  if (csv === true) {
    const { readCsv } = await import("./csv-records.ts");
    yield* readCsv(utf8Of(bytes, encoding), options, warn);
    return;
  }
  const text = withStart(utf8Of(bytes, encoding), (start) => {
    const format = textFormatOf(start, file);
    if (format === INDENTED_JSON && options.refusesIndentedJson === true) {
      throw new CodedError("INVALID_REQUEST", `${name} is ${format}`);
    }
    if (format !== undefined)
      warn("format", () => `${name} is read line by line, but it looks like ${format}`);
  });
  const toRecord = recordReader(options, warn);
  let count = 0;
  for await (const lines of splitLines(text)) {
    yield lines.map((content) => {
      const line = ++count;
      return {
        line,
        lineCount: 1,
        sizeBytes: content.length,
        toRecord: () => toRecord(content, line),
      };
    });
  }
}

/** The highest partition in a file of JSON lines; undefined for a pipe, which can be read only once. */
export async function highestPartitionIn(
  options: InputOptions,
  context: CliContext,
): Promise<number | undefined> {
  const { file, encoding } = options;
  if (file === undefined || !(await stat(file)).isFile()) return undefined;
  const toRecord = recordReader(options, () => {});
  let highest = -1;
  for await (const lines of splitLines(utf8Of(bytesOf(file, context), encoding))) {
    for (const line of lines) {
      try {
        highest = Math.max(highest, toRecord(line, 0)?.origin?.partition ?? -1);
      } catch {
        // The reading that sends reports a bad line, after it has stored those before it.
      }
    }
  }
  return highest;
}

/** The same chunks; `check` sees the first. It waits for no more, since lines may come slowly. */
async function* withStart(chunks: Chunks, check: (start: Uint8Array) => void): Chunks {
  let hasChecked = false;
  for await (const chunk of chunks) {
    if (!hasChecked && chunk.length > 0) {
      hasChecked = true;
      check(chunk);
    }
    yield chunk;
  }
}

/** The bytes of the input. Errors: INVALID_REQUEST when the file cannot be read. */
async function* bytesOf(path: string | undefined, context: CliContext): Chunks {
  if (path === undefined && process.stdin.isTTY) {
    context.output.note("Reading lines from the terminal. Press Ctrl-D to finish.");
  }
  const stream = path === undefined ? process.stdin : createReadStream(path);
  // Ends a read that waits for the keyboard at Ctrl-C.
  const forget = whenAborted(context.signal, () => void stream.destroy());
  try {
    // Without an encoding, both streams emit bytes.
    for await (const chunk of stream as Chunks) yield chunk;
  } catch (error) {
    if (context.signal.aborted) return;
    const reason = error instanceof Error ? error.message : String(error);
    throw new CodedError("INVALID_REQUEST", `cannot read the input: ${reason}`, { cause: error });
  } finally {
    forget();
  }
}
