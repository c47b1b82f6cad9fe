import { CodedError } from "@stratalog/base";

/** What spreadsheets and databases put between cells. */
export const SEPARATORS = ["\t", ";", ",", "|"] as const;
/** A line end of any system. */
export const LINE_END = /\r\n|\n|\r/g;
/** Rows at the start of a file that decide between separators. */
export const SAMPLE_ROWS = 10;

const QUOTED_CELL = /(?<=^|[\t;,|\r\n])"[^"]*(?:""[^"]*)*(?:"|$)/g;

/** The separator in a first line such as `sep=;`, which Excel reads. */
export function namedSeparator(start: string): string | undefined {
  return /^"?sep=([^"\r\n])"?[\t;,]*[\r\n]/i.exec(start)?.[1];
}

/** The first rows that have a line end and are not blank, with `""` for each quoted cell. */
export function rowsOf(start: string): readonly string[] {
  const rows = start.replace(QUOTED_CELL, '""').split(LINE_END).slice(0, -1);
  return rows.filter((row) => /[^\s;,|]/.test(row)).slice(0, SAMPLE_ROWS);
}

/**
 * The separator of rows, of which the first is the heading. Errors: INVALID_REQUEST when several
 * fit. csv-parse's own detection would pick one in silence.
 */
export function separatorOf(rows: readonly string[]): string {
  const [heading = "", ...below] = rows;
  const found = SEPARATORS.filter((separator) => heading.includes(separator));
  // A first row without a separator may be a title above the table. Take the separator of the last
  // row then, so that the parser reports rows of different lengths instead of reading one column.
  const ofLastRow = SEPARATORS.find((separator) => below.at(-1)?.includes(separator));
  const first = found[0] ?? ofLastRow ?? ",";
  // A tab wins over other candidates, because column names do not contain tabs.
  if (found.length <= 1 || first === "\t") return first;
  const [fitting, another] = found.filter((separator) => {
    const count = heading.split(separator).length;
    return below.every((row) => row.split(separator).length === count);
  });
  if (fitting !== undefined && another === undefined) return fitting;
  const choices = found.map((separator) => `"${separator}"`).join(" or ");
  throw new CodedError(
    "INVALID_REQUEST",
    `the cells may be separated by ${choices}; choose one with --separator`,
  );
}
