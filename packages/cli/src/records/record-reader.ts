import { isUtf8 } from "node:buffer";
import { isBlank } from "./blank-line.ts";
import { type JsonRecord, parseJsonRecord } from "./json-record.ts";
import { type LineFormat, type LineRecord, parseLineRecord } from "./line-record.ts";

/** How to convert the lines of an input into records. */
export interface RecordFormat extends LineFormat {
  /** Lines are what `--json` of consume and replay prints. */
  readonly json?: boolean | undefined;
  /** Name of the input's encoding, if one was given. */
  readonly encoding?: string | undefined;
}

const CARRIAGE_RETURN = 0x0d;
const MARK = Buffer.from("\uFEFF");

/**
 * Returns a function that converts a line, counted from 1, into a record. The function returns
 * undefined for a blank line that is no record. `note` is called at most once for each kind of
 * suspicious line that is stored unchanged. Called by `runProduce`.
 */
export function recordReader(
  format: RecordFormat,
  note: (text: string) => void,
): (line: Uint8Array, number: number) => JsonRecord | LineRecord | undefined {
  if (format.json === true || format.keyField !== undefined) {
    return (marked, number) => {
      // Concatenated files have byte order marks in the middle.
      const line = marked[0] === MARK[0] ? withoutMark(marked) : marked;
      if (isBlank(line)) return undefined;
      if (format.json === true) return parseJsonRecord(line, number);
      return parseLineRecord(line, number, format);
    };
  }
  const { keySeparator } = format;
  const check = format.encoding === undefined ? foreignTextCheck(note) : (): void => {};
  return (line, number) => {
    check(line, number);
    // With a separator, blank lines are skipped, unless they contain it (it may be a tab).
    const isNone = keySeparator !== undefined && isBlank(line) && !has(line, keySeparator);
    return isNone ? undefined : parseLineRecord(line, number, format);
  };
}

function has(line: Uint8Array, text: string): boolean {
  return Buffer.from(line).includes(text);
}

function withoutMark(line: Uint8Array): Uint8Array {
  return MARK.equals(line.subarray(0, MARK.length)) ? line.subarray(MARK.length) : line;
}

/** Detects encodings and line ends of other systems in lines that may hold any bytes. */
function foreignTextCheck(
  note: (text: string) => void,
): (line: Uint8Array, number: number) => void {
  let isUtf8SoFar = true;
  let hasReturn = false;
  return (line, number) => {
    if (isUtf8SoFar && !isUtf8(line)) {
      isUtf8SoFar = false;
      note(
        `line ${number} is not UTF-8 and is stored as it is; --encoding windows-1252, or what it ` +
          "is, converts the input",
      );
    }
    if (!hasReturn && line.includes(CARRIAGE_RETURN)) {
      hasReturn = true;
      note(
        `line ${number} has carriage returns in it and is stored as one record; if they end its ` +
          "lines, convert them first: tr '\\r' '\\n'",
      );
    }
  };
}
