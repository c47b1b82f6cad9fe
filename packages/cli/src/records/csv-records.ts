import { CodedError, decodeUtf8Strict, nearestName } from "@stratalog/base";
import { formatCounted } from "../output/figures.ts";
import { badLine } from "./bad-line.ts";
import { type CsvLayout, type CsvRow, splitRows } from "./csv-rows.ts";
import type { InputEntry, InputRecord, WarnOnce } from "./input-record.ts";
import { NOT_UTF8 } from "./json-line.ts";
import { idInField } from "./record-id.ts";
import { timeInField } from "./record-time.ts";

const NAMES_SHOWN_LENGTH = 200;
const BLANKS_KEPT = "such spaces are kept in cells";
const TITLE_HINT = "use --heading-line to skip a title, or --separator to set the cell separator";

/** How the rows of a table become records. */
export interface CsvFormat extends CsvLayout {
  /** The column that is the key. */
  readonly keyField?: string | undefined;
  /** The column that is the message id. */
  readonly idField?: string | undefined;
  /** The column that is the timestamp. */
  readonly timestampField?: string | undefined;
  /** Text that stands for a null cell. */
  readonly nullMarker?: string | undefined;
}

/**
 * Reads UTF-8 as CSV or TSV. A row's value is a JSON object of its cells. All cells stay texts:
 * 007, 1,5 and 01/02/2024 have no certain type. Errors: INVALID_REQUEST.
 */
export async function* readCsv(
  chunks: AsyncIterable<Uint8Array>,
  format: CsvFormat,
  warn: WarnOnce,
): AsyncIterable<readonly InputEntry[]> {
  const given = format.columns?.split(",");
  const hasHeading = given === undefined || format.headingLine !== undefined;
  let columns = hasHeading ? undefined : new Columns(given, format, warn);
  const entryOf = (row: CsvRow): InputEntry => {
    const { line, lineCount, cells } = row;
    const sizeBytes = cells.reduce((sum, cell) => sum + cell.length + 1, -1);
    const entry = (toRecord: InputEntry["toRecord"]): InputEntry => ({
      line,
      lineCount,
      sizeBytes,
      toRecord,
    });
    if (cells.every(isBlankCell)) return entry(() => undefined);
    const known = columns;
    if (known !== undefined) return entry(() => known.recordOf(row));
    const found = new Columns(given ?? textsOf(row), format, warn);
    // A file without a heading would lose its first row unseen.
    warn("heading", () => `line ${line} is the header row; the columns are ${found.list}`);
    columns = found;
    return entry(() => undefined);
  };
  for await (const rows of splitRows(chunks, format)) yield rows.map(entryOf);
}

/** The names of a table's columns, which turn its rows into records. */
class Columns {
  readonly #names: readonly string[];
  /** Each name as JSON, with its colon. */
  readonly #labels: readonly string[];
  readonly #keyIndex: number | undefined;
  readonly #idIndex: number | undefined;
  readonly #timeIndex: number | undefined;
  readonly #nullMarker: string | undefined;
  readonly #warn: WarnOnce;

  constructor(
    written: readonly string[],
    { columns, keyField, idField, timestampField, nullMarker }: CsvFormat,
    warn: WarnOnce,
  ) {
    const all = written.map((name) => name.trim());
    // Spreadsheets save empty columns at the right when those were ever formatted.
    const names = all.slice(0, all.findLastIndex((name) => name !== "") + 1);
    this.#names = names;
    this.#labels = names.map((name) => `${JSON.stringify(name)}:`);
    this.#nullMarker = nullMarker;
    this.#warn = warn;
    if (columns === undefined && names.length > 1 && written[1]?.startsWith(" ") === true) {
      warn("blanks", () => `the header row has a space after its separator; ${BLANKS_KEPT}`);
    }
    const twice = names.find((name, index) => name !== "" && names.indexOf(name) < index);
    if (twice !== undefined) {
      const hint =
        "set other names with --columns, and add --heading-line to replace an existing " +
        "header row";
      throw new CodedError("INVALID_REQUEST", `two columns are named "${twice}"; ${hint}`);
    }
    this.#keyIndex = keyField === undefined ? undefined : this.#indexOf(keyField.trim());
    this.#idIndex = idField === undefined ? undefined : this.#indexOf(idField.trim());
    this.#timeIndex =
      timestampField === undefined ? undefined : this.#indexOf(timestampField.trim());
  }

  /** The names for a message. */
  get list(): string {
    const text = this.#names.map((name) => JSON.stringify(name)).join(", ");
    return text.length > NAMES_SHOWN_LENGTH ? `${text.slice(0, NAMES_SHOWN_LENGTH)}...` : text;
  }

  /** Undefined for a heading that is repeated, as in files that were joined. */
  recordOf(row: CsvRow): InputRecord | undefined {
    const { line } = row;
    const names = this.#names;
    const cells = textsOf(row);
    if (cells.length < names.length || !cells.slice(names.length).every(isBlankCell)) {
      const counts = `has ${formatCounted(cells.length, "cell")} where the header row has ${names.length}`;
      throw badLine(line, `${counts}; ${TITLE_HINT}`);
    }
    if (names.length > 1 && names.every((name, index) => cells[index]?.trim() === name)) {
      this.#warn("heading again", () => `line ${line} repeats the header row and is skipped`);
      return undefined;
    }
    if (names.length > 1 && cells.every((cell, index) => index === 0 || /^ +[^ ]/.test(cell))) {
      this.#warn("blanks", () => `line ${line} has a space after each separator; ${BLANKS_KEPT}`);
    }
    let members = "";
    for (let index = 0; index < names.length; index++) {
      const name = names[index];
      const cell = cells[index] ?? "";
      if (name === "" && isBlankCell(cell)) continue;
      // Pandas and R leave the first column, that of their row numbers, without a name.
      if (name === "" && index > 0) {
        throw badLine(line, `has a cell in column ${index + 1}, which has no name; ${TITLE_HINT}`);
      }
      const json = cell === this.#nullMarker ? "null" : JSON.stringify(cell);
      members += `${members === "" ? "" : ","}${this.#labels[index]}${json}`;
    }
    const value = Buffer.from(`{${members}}`);
    const key = this.#keyOf(cells, line);
    return { key, value, id: this.#idOf(cells, line), timestamp: this.#timeOf(cells, line) };
  }

  #timeOf(cells: readonly string[], line: number): number | undefined {
    if (this.#timeIndex === undefined) return undefined;
    const cell = cells[this.#timeIndex];
    const name = this.#names[this.#timeIndex] ?? "";
    return timeInField(cell === this.#nullMarker ? null : cell, name, line);
  }

  #idOf(cells: readonly string[], line: number): string | undefined {
    if (this.#idIndex === undefined) return undefined;
    const cell = cells[this.#idIndex] ?? "";
    return idInField(cell === this.#nullMarker ? "" : cell, this.#names[this.#idIndex] ?? "", line);
  }

  #keyOf(cells: readonly string[], line: number): Uint8Array | null {
    if (this.#keyIndex === undefined) return null;
    const cell = cells[this.#keyIndex] ?? "";
    if (cell === this.#nullMarker) return null;
    if (!isBlankCell(cell)) {
      if (cell !== cell.trim()) {
        this.#warn("key blanks", () => `line ${line}: the key "${cell}" is stored with its spaces`);
      }
      return Buffer.from(cell);
    }
    // In a compacted topic all such rows would replace each other.
    throw badLine(
      line,
      `has an empty "${this.#names[this.#keyIndex]}"; --null-marker '' stores such rows without a key`,
    );
  }

  #indexOf(name: string): number {
    const index = this.#names.indexOf(name);
    if (index !== -1) return index;
    const named = this.#names.filter((each) => each !== "");
    const [alike, another] = named.filter((each) => each.toLowerCase() === name.toLowerCase());
    if (alike !== undefined && another === undefined) return this.#names.indexOf(alike);
    const meant = nearestName(name, named);
    const hint = meant === undefined ? TITLE_HINT : `did you mean "${meant}"?`;
    throw new CodedError(
      "INVALID_REQUEST",
      `there is no column "${name}" among ${this.list}; ${hint}`,
    );
  }
}

function isBlankCell(cell: string): boolean {
  return /^[ \t]*$/.test(cell);
}

/** The cells arrive with one character for each byte, and are decoded as UTF-8 here. */
function textsOf({ line, cells }: CsvRow): readonly string[] {
  return cells.map((cell) => {
    const text = /[\x80-\xff]/.test(cell) ? decodeUtf8Strict(Buffer.from(cell, "latin1")) : cell;
    if (text !== undefined) return text;
    throw badLine(line, NOT_UTF8);
  });
}
