import { inertLine } from "@stratalog/base";
import CliTable from "cli-table3";

const NO_BORDERS = {
  top: "",
  "top-mid": "",
  "top-left": "",
  "top-right": "",
  bottom: "",
  "bottom-mid": "",
  "bottom-left": "",
  "bottom-right": "",
  left: "",
  "left-mid": "",
  mid: "",
  "mid-mid": "",
  right: "",
  "right-mid": "",
  middle: "  ",
};

/** cli-table3 takes quadratic time, so a long table is built from short ones. */
const ROWS_AT_ONCE = 30;

/** Rows under headings without borders, as text. Columns of numbers are aligned right. */
export function formatTable(
  headings: readonly string[],
  rows: readonly (readonly (string | number)[])[],
): string {
  const options = {
    head: headings.map((heading) => heading.toUpperCase()),
    chars: NO_BORDERS,
    style: { head: [], border: [], "padding-left": 0, "padding-right": 0 },
    colAligns: headings.map((_, column) =>
      rows.length > 0 && rows.every((row) => typeof row[column] === "number") ? "right" : "left",
    ),
  } satisfies CliTable.TableConstructorOptions;
  // Escaped here, so that the widths are right and no cell makes a row of its own.
  const cells = rows.map((row) => row.map((cell) => inertLine(String(cell))));
  // Each short table contains the widest cells, so that all have the same columns.
  const widest = headings.map((heading, column) =>
    cells.reduce((longest, row) => longer(longest, row[column] ?? ""), heading),
  );
  const lines: string[] = [];
  for (let from = 0; from === 0 || from < cells.length; from += ROWS_AT_ONCE) {
    const table = new CliTable(options);
    table.push(widest, ...cells.slice(from, from + ROWS_AT_ONCE));
    // Skips the second line, which is the row `widest`.
    const [head = "", , ...body] = table.toString().split("\n");
    lines.push(...(from === 0 ? [head] : []), ...body);
  }
  return lines.map((line) => line.trimEnd()).join("\n");
}

function longer(a: string, b: string): string {
  return b.length > a.length ? b : a;
}
