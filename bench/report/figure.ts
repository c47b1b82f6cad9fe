/** One figure of several runs. */
export interface Figure {
  readonly name: string;
  readonly unit: string;
  readonly values: readonly number[];
}

/** The middle one; of an even number the mean of the two in the middle. NaN of none. */
export function median(values: readonly number[]): number {
  const ascending = values.toSorted((a, b) => a - b);
  const middle = (ascending.length - 1) / 2;
  const lower = ascending[Math.floor(middle)] ?? Number.NaN;
  const upper = ascending[Math.ceil(middle)] ?? Number.NaN;
  return (lower + upper) / 2;
}

/** A value as people read it. */
export function shown(value: number): string {
  if (value >= 1000) return Math.round(value).toLocaleString("en");
  return value >= 100 ? value.toFixed(0) : value.toFixed(2);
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
