import { present } from "@stratalog/base";
import type { Chunks } from "@stratalog/partition";
import type { QueueDefinition } from "./queue-definition.ts";
import { QueueSet } from "./queue-set.ts";
import { saveQueues } from "./queue-snapshot.ts";
import { addSavedJobs, type SavedJobs } from "./saved-jobs.ts";

/** The name of the part, in keys and snapshots. */
export const QUEUES_PART = "queues";

/** Returns the snapshot of queues that begin with the given jobs. */
export function initialQueueChunks(
  queues: readonly (Pick<QueueDefinition, "number" | "isOrderedByKey"> & {
    readonly jobs: SavedJobs;
  })[],
): Chunks {
  const set = new QueueSet();
  if (queues.some(({ jobs }) => jobs.outcomes)) set.apply({ type: "outcomes", queue: 0 });
  for (const { number: queue, isOrderedByKey, jobs } of queues) {
    set.apply({ type: "open", queue, offset: jobs.scannedTo, isOrderedByKey });
    addSavedJobs(present(set.queues.get(queue), "the opened queue"), jobs);
    set.usesExtendedFormat ||= jobs.dead.some(({ retry, isSuperseded }) => retry ?? isSuperseded);
  }
  return saveQueues(set);
}
