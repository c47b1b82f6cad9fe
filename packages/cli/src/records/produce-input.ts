import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { CodedError, decodeUtf8 } from "@stratalog/base";
import type { CliContext } from "../shared/cli-context.ts";
import { whenAborted } from "../shared/when-aborted.ts";
import type { CsvFormat } from "./csv-records.ts";
import { BINARY } from "../shared/encoding-name.ts";
import { type InputEntry, warningOnce } from "./input-record.ts";
import { utf8Of } from "./input-text.ts";
import { splitLines } from "./line-splitter.ts";
import { type RecordFormat, recordReader } from "./record-reader.ts";

type Chunks = AsyncIterable<Uint8Array>;

const START_BYTES = 1024;
/** Two zeros at the very start belong to a schema id, which a record may have. */
const ZERO_IN_FIRST_LINE = /^(?!\0\0)\n*[^\n]*\0/;
const NOT_TEXT =
  "has zero bytes, so it is not UTF-8 text; unpack a compressed file, save a workbook as CSV, " +
  "or name the encoding, such as --encoding utf-16le (binary keeps any bytes)";
/** Each line of indented JSON would become a record, which no reader can parse. */
const OPENING_LINE = /^\s*[[{][ \t]*\r?\n/;
const INDENTED_JSON =
  "is JSON over several lines; use `jq -c .` for one value per line, or `jq -c '.[]'` for " +
  "one item per line";

/** Where an input is, and how it becomes records. */
interface InputOptions extends RecordFormat, CsvFormat {
  readonly file?: string | undefined;
  readonly csv?: boolean | undefined;
  /** The caller judges the whole input itself, so it gets indented JSON, and no warnings. */
  readonly isReadWhole?: boolean;
}

/** The entries of a file or of standard input, those of a chunk together. */
export async function* readInput(
  options: InputOptions,
  context: CliContext,
): AsyncIterable<readonly InputEntry[]> {
  const { file, encoding, csv, isReadWhole = false } = options;
  const warn = warningOnce((text) => {
    if (!isReadWhole) context.output.note(`strata: ${text}`);
  });
  const text = withStart(utf8Of(bytesOf(file, context), encoding), (start) => {
    if (encoding === BINARY) return;
    const refuse = (problem: string): never => {
      throw new CodedError("INVALID_REQUEST", `${file ?? "the input"} ${problem}`);
    };
    if (ZERO_IN_FIRST_LINE.test(start)) refuse(NOT_TEXT);
    if (!isReadWhole && OPENING_LINE.test(start)) refuse(INDENTED_JSON);
  });
  if (csv === true) {
    const { readCsv } = await import("./csv-records.ts");
    yield* readCsv(text, options, warn);
    return;
  }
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

/** The same chunks; `check` sees their start. It waits for no more, since lines may come slowly. */
async function* withStart(chunks: Chunks, check: (start: string) => void): Chunks {
  let hasChecked = false;
  for await (const chunk of chunks) {
    if (!hasChecked && chunk.length > 0) {
      hasChecked = true;
      check(decodeUtf8(chunk.subarray(0, START_BYTES)));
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
