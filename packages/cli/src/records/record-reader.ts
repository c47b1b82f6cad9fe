import { isUtf8 } from "node:buffer";
import { decodeUtf8 } from "@stratalog/base";
import { badLine } from "./bad-line.ts";
import { isBlank } from "./blank-line.ts";
import type { InputRecord, WarnOnce } from "./input-record.ts";
import { NOT_UTF8 } from "./json-line.ts";
import { parseJsonRecord } from "./json-record.ts";
import { type LineFormat, lineRecordParser, readsFields } from "./line-record.ts";

/** How to convert the lines of an input into records. */
export interface RecordFormat extends LineFormat {
  /** Lines are what `--json` of consume and replay prints. */
  readonly json?: boolean | undefined;
  /** Name of the input's encoding, if one was given. */
  readonly encoding?: string | undefined;
}

const CARRIAGE_RETURN = 0x0d;
const [OPENING_BRACE, CLOSING_BRACE, SPACE] = [0x7b, 0x7d, 0x20];
const MARK = Buffer.from("\uFEFF");

/**
 * Returns a function that converts a line, counted from 1, into a record. The function returns
 * undefined for a blank line that is no record.
 */
export function recordReader(
  format: RecordFormat,
  warn: WarnOnce,
): (line: Uint8Array, number: number) => InputRecord | undefined {
  const parseLine = lineRecordParser(format, warn);
  if (format.json === true || readsFields(format)) {
    return (marked, number) => {
      // Concatenated files have byte order marks in the middle.
      const line = marked[0] === MARK[0] ? withoutMark(marked) : marked;
      if (isBlank(line)) return undefined;
      if (format.json === true) return parseJsonRecord(line, number, warn);
      return parseLine(line, number);
    };
  }
  const { keySeparator } = format;
  const warnOfStray = keySeparator === undefined ? strayLineWarner(format, warn) : undefined;
  return (line, number) => {
    warnOfStray?.(line, number);
    if (format.encoding === undefined) checkText(line, number, warn);
    // With a separator, blank lines are skipped, unless they contain it (it may be a tab).
    const isNone = keySeparator !== undefined && isBlank(line) && !has(line, keySeparator);
    return isNone ? undefined : parseLine(line, number);
  };
}

function has(line: Uint8Array, text: string): boolean {
  return Buffer.from(line).includes(text);
}

function withoutMark(line: Uint8Array): Uint8Array {
  return MARK.equals(line.subarray(0, MARK.length)) ? line.subarray(MARK.length) : line;
}

/**
 * Returns a function that warns of a title, a comment or a cut line among JSON objects. It looks
 * only at the ends of each line, because parsing would cost more than sending.
 */
function strayLineWarner({ nullMarker }: RecordFormat, warn: WarnOnce) {
  let hasObjects = false;
  let stray: number | undefined;
  return (line: Uint8Array, number: number): void => {
    if (isInBraces(line)) hasObjects = true;
    // Empty lines are counted in the summary.
    else if (stray === undefined && line.length > 0 && decodeUtf8(line) !== nullMarker)
      stray = number;
    if (!hasObjects || stray === undefined) return;
    warn(
      "stray line",
      () => `line ${stray} is not a JSON object as other lines are, and is stored as it is`,
    );
  };
}

function isInBraces(line: Uint8Array): boolean {
  let first = 0;
  let last = line.length - 1;
  while (first < last && (line[first] as number) <= SPACE) first++;
  while (first < last && (line[last] as number) <= SPACE) last--;
  return line[first] === OPENING_BRACE && line[last] === CLOSING_BRACE;
}

/** Detects encodings and line ends of other systems in lines whose encoding was not named. */
function checkText(line: Uint8Array, number: number, warn: WarnOnce): void {
  // Readers would get U+FFFD for each letter of another encoding.
  if (!isUtf8(line)) throw badLine(number, `${NOT_UTF8}, or keep its bytes with --encoding binary`);
  if (line.includes(CARRIAGE_RETURN)) {
    warn(
      "line ends",
      () =>
        `line ${number} has carriage returns in it and is stored as one record; if they end its ` +
        "lines, convert them first: tr '\\r' '\\n'",
    );
  }
}
