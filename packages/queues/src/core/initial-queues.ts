import type { Chunks } from "@stratalog/partition";
import type { QueueDefinition } from "./queue-definition.ts";
import { QueueSet } from "./queue-set.ts";
import { saveQueues } from "./queue-snapshot.ts";

/** The name of the part, in keys and snapshots. */
export const QUEUES_PART = "queues";

/**
 * Returns the snapshot of queues that have no jobs yet, and each start reading at their `offset`.
 */
export function initialQueueChunks(
  queues: readonly (Pick<QueueDefinition, "number" | "isOrderedByKey"> & {
    readonly offset: number;
  })[],
): Chunks {
  const set = new QueueSet();
  for (const { number: queue, isOrderedByKey, offset } of queues) {
    set.apply({ type: "open", queue, offset, isOrderedByKey });
  }
  return saveQueues(set);
}
