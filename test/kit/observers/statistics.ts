/** Several measurements of one thing, milliseconds. */
export interface Spread {
  readonly min: number;
  readonly median: number;
  readonly p90: number;
  readonly max: number;
}

/** The spread of at least one value, rounded to whole milliseconds. */
export function spreadOf(values: readonly number[]): Spread {
  if (values.length === 0) throw new Error("a spread of no values");
  const ascending = values.toSorted((a, b) => a - b);
  const at = (share: number): number => Math.round(percentile(ascending, share));
  return { min: at(0), median: at(0.5), p90: at(0.9), max: at(1) };
}

/** The middle one; of an even number the mean of the two in the middle. NaN of none. */
export function median(values: readonly number[]): number {
  const ascending = values.toSorted((a, b) => a - b);
  const middle = (ascending.length - 1) / 2;
  const lower = ascending[Math.floor(middle)] ?? Number.NaN;
  const upper = ascending[Math.ceil(middle)] ?? Number.NaN;
  return (lower + upper) / 2;
}

/** The value that a share, from 0 to 1, of sorted values is below. NaN if there are no values. */
export function percentile(ascending: readonly number[], share: number): number {
  return (
    ascending[Math.min(ascending.length - 1, Math.floor(ascending.length * share))] ?? Number.NaN
  );
}
