import { type Load, MEASURES, type Reading } from "./load-meter.ts";

/**
 * Each broker hears from every other, so its load may grow in step with their number, which is
 * exponent 1. With the square it would be 2.
 */
const EXPONENT_MAX = 1.5;
/** All brokers share one heap, and a collection of it counts for the one that happens to run. */
const CPU_NOISE_MS = 2_000;

/** How one measure of one phase grows from a small cluster to a large one. */
export interface Growth {
  readonly measure: keyof Load;
  readonly broker: "mean" | "busiest";
  readonly small: number;
  readonly large: number;
  /** The load is proportional to this power of the number of brokers. */
  readonly exponent: number;
  readonly isTooFast: boolean;
}

/** Compares the same phase of two clusters, of which the large one has `factor` times the brokers. */
export function growthsOf(small: Reading, large: Reading, factor: number): readonly Growth[] {
  return MEASURES.flatMap((measure) =>
    (["mean", "busiest"] as const).map((broker) => {
      const [before, after] = [valueOf(small, measure, broker), valueOf(large, measure, broker)];
      const exponent = Math.log(after / before) / Math.log(factor);
      const noiseMs = CPU_NOISE_MS / (broker === "mean" ? large.brokers.length : 1);
      const isTooFast = exponent > EXPONENT_MAX && (measure !== "cpuMs" || after > noiseMs);
      return { measure, broker, small: before, large: after, exponent, isTooFast };
    }),
  );
}

function valueOf({ brokers }: Reading, measure: keyof Load, broker: Growth["broker"]): number {
  const values = brokers.map((load) => load[measure]);
  if (broker === "busiest") return Math.max(...values);
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}
