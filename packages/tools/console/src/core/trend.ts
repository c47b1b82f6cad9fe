/** A figure over time, oldest first. */
export type Trend = readonly { readonly atMs: number; readonly value: number }[];

const POINTS_MAX = 300;
/** Consumers commit in steps, so the slope is taken over several points. */
const SLOPE_POINTS = 15;

export function extendTrend(trend: Trend | undefined, atMs: number, value: number): Trend {
  return [...(trend ?? []), { atMs, value }].slice(-POINTS_MAX);
}

/** The recent change a second; undefined before the second point. */
export function slopeOf(trend: Trend): number | undefined {
  const [first, last] = [trend.at(-SLOPE_POINTS) ?? trend[0], trend.at(-1)];
  if (first === undefined || last === undefined || first.atMs === last.atMs) return undefined;
  return (1_000 * (last.value - first.value)) / (last.atMs - first.atMs);
}
