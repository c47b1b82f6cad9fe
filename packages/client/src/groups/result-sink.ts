import type { ConsumedRecord } from "../core/consumed-record.ts";
import type { PartitionPosition } from "./core/positions.ts";

/** Takes what the handlers of a run return. */
export interface ResultSink {
  /** While it is, no handler starts. */
  readonly isFull: boolean;
  /** Called before a partition's first record, and whenever it starts again at its `passed` offset. */
  begin(position: PartitionPosition): void;
  /** Gets a result once it counts, and returns what `add` will get. Earlier records may be undone. */
  finish(record: ConsumedRecord<unknown, unknown>, result: unknown): unknown;
  /** Gets a record's result in the step in which its partition's `passed` offset goes beyond it. */
  add(position: PartitionPosition, offset: number, result: unknown): void;
  /** Resolves when the sink's own work on these partitions has ended. It gets the handlers' time. */
  drain(partitions: ReadonlySet<string> | "all"): Promise<void> | undefined;
}
