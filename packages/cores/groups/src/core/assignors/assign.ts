import type { AssignorName } from "../group.ts";
import type { AssignorInput, Targets } from "./assignor.ts";
import { assignRange } from "./range.ts";
import { assignUniform } from "./uniform.ts";

/** Computes which partitions each member should own, by the named algorithm. */
export function assign(name: AssignorName, input: AssignorInput): Targets {
  return name === "uniform" ? assignUniform(input) : assignRange(input);
}
