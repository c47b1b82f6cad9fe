import { type Load, MEASURES, type Reading } from "./load-meter.ts";

/**
 * Each broker hears from every other, so its load may grow in step with their number, which is
 * exponent 1. With the square it would be 2.
 */
export const EXPONENT_MAX = 1.5;

/** How one measure of one phase grows from a small cluster to a large one. */
export interface Growth {
  readonly measure: keyof Load;
  readonly broker: "mean" | "busiest";
  readonly small: number;
  readonly large: number;
  /** The load is proportional to this power of the number of brokers. */
  readonly exponent: number;
}

/** Compares the same phase of two clusters, of which the large one has `factor` times the brokers. */
export function growthsOf(small: Reading, large: Reading, factor: number): readonly Growth[] {
  return MEASURES.flatMap((measure) =>
    (["mean", "busiest"] as const).map((broker) => {
      const [before, after] = [valueOf(small, measure, broker), valueOf(large, measure, broker)];
      const exponent = Math.log(after / before) / Math.log(factor);
      return { measure, broker, small: before, large: after, exponent };
    }),
  );
}

function valueOf({ brokers }: Reading, measure: keyof Load, broker: Growth["broker"]): number {
  const values = brokers.map((load) => load[measure]);
  if (broker === "busiest") return Math.max(...values);
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}
