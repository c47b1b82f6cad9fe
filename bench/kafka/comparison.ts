import { median } from "../../test/kit/observers/statistics.ts";
import { shown } from "../report/figure.ts";
import type { Measured } from "./workload.ts";

/** What one client got from one target in one step. */
export interface Sample {
  readonly target: string;
  readonly measured: Measured;
}

/** A Markdown table of samples: a column for each target, medians with their spread. */
export function comparison(samples: readonly Sample[], title = "figure"): string {
  const targets = [...new Set(samples.map(({ target }) => target))];
  const figures = [...new Set(samples.flatMap(({ measured }) => Object.keys(measured)))];
  const cellsOf = (figure: string): string[] => {
    return targets.map((target) => {
      const own = samples.filter((one) => one.target === target);
      return cell(own.flatMap(({ measured }) => measured[figure] ?? []));
    });
  };
  const rows = figures.map((figure) => [figure].concat(cellsOf(figure)));
  return markdownTable([title, ...targets], rows);
}

/** The first column has names, and the others numbers. */
export function markdownTable(
  head: readonly string[],
  rows: readonly (readonly string[])[],
): string {
  const rule = head.map((_, at) => (at === 0 ? "---" : "---:"));
  return [head, rule, ...rows].map((cells) => `| ${cells.join(" | ")} |\n`).join("");
}

function cell(values: readonly number[]): string {
  if (values.length === 0) return "";
  const spread = ` (${shown(Math.min(...values))}–${shown(Math.max(...values))})`;
  return `${shown(median(values))}${values.length > 1 ? spread : ""}`;
}
