import { messageOf } from "@stratalog/base";

/** A run that broke a rule, with its seed and the end of its trace. */
export class SimulationFailure extends Error {
  override readonly name = "SimulationFailure";
  readonly seed: number;
  readonly lastLines: readonly string[];

  constructor(seed: number, lastLines: readonly string[], cause: unknown) {
    const reason = messageOf(cause);
    super(`seed ${seed}: ${reason}`, { cause });
    this.seed = seed;
    this.lastLines = lastLines;
  }
}
