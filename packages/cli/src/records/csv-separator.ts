import { CodedError } from "@stratalog/base";

/** What spreadsheets and databases put between cells. */
export const SEPARATORS = ["\t", ";", ",", "|"] as const;
/** A line end of any system. */
export const LINE_END = /\r\n|\n|\r/g;

const QUOTED_CELL = /(?<=^|[\t;,|\r\n])"[^"]*(?:""[^"]*)*(?:"|$)/g;

/** The separator in a first line such as `sep=;`, which Excel reads. */
export function namedSeparator(start: string): string | undefined {
  return /^"?sep=([^"\r\n])"?[\t;,]*[\r\n]/i.exec(start)?.[1];
}

/** The first row that has a line end and is not blank, with `""` for each quoted cell. */
export function headingOf(table: string): string | undefined {
  const rows = table.replace(QUOTED_CELL, '""').split(LINE_END).slice(0, -1);
  return rows.find((row) => /[^\s;,|]/.test(row));
}

/**
 * The separator in a heading; undefined if it has none. Errors: INVALID_REQUEST when it has
 * several. csv-parse's own detection would pick one in silence.
 */
export function separatorOf(heading: string): string | undefined {
  const found = SEPARATORS.filter((separator) => heading.includes(separator));
  // A tab wins over other candidates, because column names do not contain tabs.
  if (found.length <= 1 || found[0] === "\t") return found[0];
  const choices = found.map((separator) => `"${separator}"`).join(" or ");
  throw new CodedError(
    "INVALID_REQUEST",
    `the cells may be separated by ${choices}; choose one with --separator`,
  );
}

/** Whether a heading has a space after its separators, as in `id, name`. A quoted name needs none. */
export function isSpaced(heading: string, separator: string): boolean {
  const names = heading
    .split(separator)
    .slice(1)
    .filter((name) => name !== "" && name !== '""');
  return names.length > 0 && names.every((name) => name.startsWith(" "));
}
