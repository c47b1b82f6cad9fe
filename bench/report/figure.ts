import { median } from "../../test/kit/observers/statistics.ts";

/** One figure of several runs. */
export interface Figure {
  readonly name: string;
  readonly unit: string;
  readonly values: readonly number[];
}

/** A value as people read it. */
export function shown(value: number): string {
  if (value >= 1000) return Math.round(value).toLocaleString("en");
  return value >= 100 ? value.toFixed(0) : value.toFixed(2);
}

/** A whole number with separators. */
export function whole(value: number): string {
  return Math.round(value).toLocaleString("en-US");
}

/** The figures as a Markdown table. */
export function table(figures: readonly Figure[]): string {
  const rows = figures.map(({ name, unit, values }) => {
    const middle = median(values);
    const spread = `${shown(Math.min(...values))} – ${shown(Math.max(...values))}`;
    return `| ${name} | ${shown(middle)} | ${spread} | ${unit} |`;
  });
  return ["| figure | median | spread | unit |", "| --- | ---: | ---: | --- |", ...rows, ""].join(
    "\n",
  );
}
