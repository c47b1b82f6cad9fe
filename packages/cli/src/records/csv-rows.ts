import { CsvError, Parser } from "csv-parse";
import { badLine } from "./bad-line.ts";
import {
  headingOf,
  isSpaced,
  LINE_END,
  namedSeparator,
  SEPARATORS,
  separatorOf,
} from "./csv-separator.ts";

const ROW_BYTES_MAX = 64 * 1024 * 1024;
const START_BYTES_MAX = 1024 * 1024;
const HAS_LINE_END = /[\r\n]/;
const QUOTES =
  'a cell that contains a quote must be quoted, with the inner quote doubled: "5"" nail"';
const SEPARATOR_BELOW_HEADING =
  "has a separator, but the header row has none; use --heading-line to skip a title, or " +
  "--separator tab for a table with one column";
const CAUSES: Readonly<Record<string, string>> = {
  CSV_QUOTE_NOT_CLOSED: "has a quote that is never closed",
  CSV_INVALID_CLOSING_QUOTE: `has text after a closing quote; ${QUOTES}`,
  INVALID_OPENING_QUOTE: `has a quote within a cell; ${QUOTES}`,
  CSV_MAX_RECORD_SIZE: "begins a row of more than 64 MiB; is a quote not closed?",
};

/** How a file is laid out, where its start does not tell. */
export interface CsvLayout {
  readonly separator?: string | undefined;
  /** The lines above this one are no part of the table. */
  readonly headingLine?: number | undefined;
  /** Names with commas between. They replace a heading only where `headingLine` names one. */
  readonly columns?: string | undefined;
}

/** A row of a table. */
export interface CsvRow {
  /** The line in which it begins, counted from 1. */
  readonly line: number;
  readonly lineCount: number;
  /** One character for each byte, so that a check still finds bytes which are no UTF-8. */
  readonly cells: readonly string[];
}

/**
 * Splits a stream into rows, and yields those of a chunk together. Errors: INVALID_REQUEST with the
 * line's number, after the rows before it.
 */
export async function* splitRows(
  chunks: AsyncIterable<Uint8Array>,
  layout: CsvLayout,
): AsyncIterable<readonly CsvRow[]> {
  let splitter: RowSplitter | undefined;
  let start = "";
  for await (const chunk of chunks) {
    if (splitter !== undefined) {
      yield* splitter.take(chunk);
      continue;
    }
    start += Buffer.from(chunk).toString("latin1");
    const table = tableIn(start, layout);
    if (table.heading === undefined && start.length < START_BYTES_MAX) continue;
    splitter = new RowSplitter(table.heading === undefined ? tableIn(`${start}\n`, layout) : table);
    yield* splitter.take(Buffer.from(start, "latin1"));
  }
  if (splitter === undefined) {
    splitter = new RowSplitter(tableIn(`${start}\n`, layout));
    yield* splitter.take(Buffer.from(start, "latin1"));
  }
  yield* splitter.take();
}

/** What the start of an input and its layout say about its table. */
interface TableStart {
  readonly firstLine: number;
  /** Undefined until its line has ended. */
  readonly heading: string | undefined;
  readonly namedSeparator: string | undefined;
  /** Whether a space after each separator of the heading counts as a part of the separator. */
  readonly mayBeSpaced: boolean;
}

function tableIn(start: string, layout: CsvLayout): TableStart {
  const named = namedSeparator(start);
  const firstLine = layout.headingLine ?? (named === undefined ? 1 : 2);
  const lines = start.split(LINE_END).slice(firstLine - 1);
  return {
    firstLine,
    heading: headingOf(lines.join("\n")),
    namedSeparator: layout.separator ?? named,
    mayBeSpaced: (layout.separator ?? layout.columns) === undefined,
  };
}

/** csv-parse takes the first delimiter that matches. */
function delimitersOf(separator: string, { heading = "", mayBeSpaced }: TableStart): Buffer[] {
  const spaced = mayBeSpaced && isSpaced(heading, separator) ? [`${separator} `] : [];
  return [...spaced, separator].map((each) => Buffer.from(each));
}

/** Keeps its rows. Read as a stream, it would drop those before an error, and `on_record` is slow. */
class RowParser extends Parser {
  readonly rows: string[][] = [];

  override push(cells: string[] | null): boolean {
    return cells === null ? super.push(null) : this.rows.push(cells) > 0;
  }
}

/** Drives csv-parse chunk by chunk. */
class RowSplitter {
  readonly #parser: RowParser;
  readonly #firstLine: number;
  /** A heading without a separator may be a title, so any separator below it is refused. */
  readonly #hasOneColumn: boolean;
  #nextLine = 1;

  constructor(table: TableStart) {
    const separator = table.namedSeparator ?? separatorOf(table.heading ?? "");
    this.#firstLine = table.firstLine;
    this.#hasOneColumn = separator === undefined;
    this.#parser = new RowParser({
      delimiter: separator === undefined ? [...SEPARATORS] : delimitersOf(separator, table),
      record_delimiter: ["\r\n", "\n", "\r"],
      encoding: "latin1",
      relax_column_count: true,
      // Most writers of TSV do not quote, so a quote within a cell is a character like others.
      relax_quotes: separator === "\t",
      max_record_size: ROW_BYTES_MAX,
    });
    // `take` gets the same error from its callback.
    this.#parser.on("error", () => {});
  }

  /** The rows that a chunk completes; a call without a chunk ends the input. */
  async *take(chunk?: Uint8Array): AsyncIterable<readonly CsvRow[]> {
    const error = await new Promise<unknown>((resolve) => {
      if (chunk === undefined) this.#parser.end(resolve);
      else this.#parser.write(chunk, resolve);
    });
    yield this.#numbered(this.#parser.rows.splice(0));
    if (error instanceof CsvError)
      throw badLine(this.#nextLine, CAUSES[error.code] ?? error.message);
    if (error instanceof Error) throw error;
  }

  /** Counts lines itself, because csv-parse counts a CR LF within quotes as two. */
  #numbered(parsed: readonly (readonly string[])[]): CsvRow[] {
    const rows: CsvRow[] = [];
    for (const cells of parsed) {
      const line = this.#nextLine;
      let lineCount = 1;
      for (const cell of cells)
        if (HAS_LINE_END.test(cell)) lineCount += cell.split(LINE_END).length - 1;
      this.#nextLine += lineCount;
      if (line < this.#firstLine) continue;
      // The rows above may be more lines of the title, so they are dropped too.
      if (this.#hasOneColumn && cells.length > 1 && cells.join("").trim() !== "") {
        throw badLine(line, SEPARATOR_BELOW_HEADING);
      }
      rows.push({ line, lineCount, cells });
    }
    return rows;
  }
}
