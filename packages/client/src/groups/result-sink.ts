import type { PartitionPosition } from "./core/positions.ts";

/** Takes what the handlers of a run return. */
export interface ResultSink {
  /** While it is, no handler starts. */
  readonly isFull: boolean;
  /** Gets a record's result in the step in which its partition's `passed` offset goes beyond it. */
  add(position: PartitionPosition, offset: number, result: unknown): void;
}
