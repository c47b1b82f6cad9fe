import type { Measured } from "../kafka/workload.ts";

/** A system with its client: one column of a table. */
export interface Side {
  readonly name: string;
  readonly measure: () => Promise<Measured>;
}
