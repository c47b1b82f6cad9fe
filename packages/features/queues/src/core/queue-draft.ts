import type { JobEvent, JobRange } from "./job.ts";
import { endOf } from "./job-run.ts";
import type { JobChange } from "./queue-change.ts";
import type { QueueDefinition } from "./queue-definition.ts";
import type { QueueLimits } from "./queue-limits.ts";
import type { QueueSet } from "./queue-set.ts";
import type { QueueState } from "./queue-state.ts";
import type { ThrottleChange } from "./throttle/throttle-states.ts";

/** One queue as its leader sees it: with the changes that are decided and not yet committed. */
export interface QueueDraft {
  readonly definition: QueueDefinition;
  readonly limits: QueueLimits;
  readonly state: QueueState;
  /** All queues of the partition. */
  readonly set: QueueSet;
  /** Applies a change to the draft, and has it replicated. */
  decide(change: JobChange | ThrottleChange): void;
  count(event: JobEvent, jobCount: number): void;
}

/** Above this fraction of `entriesMax`, consecutive delayed jobs are folded into one entry. */
const FOLDING_SHARE = 0.8;
/**
 * Existing jobs may grow the entries to this multiple of `entriesMax`, so a full queue still works.
 */
const OVERFULL_SHARE = 1.05;

/** Whether `entryCount` more entries fit without reaching the threshold for folding. */
export function hasRoomFor({ set, limits }: QueueDraft, entryCount: number): boolean {
  return set.entryCount + entryCount <= limits.entriesMax * FOLDING_SHARE;
}

/** Whether the partition has also used up the margin above `entriesMax`. */
export function isOverfull({ set, limits }: QueueDraft): boolean {
  return set.entryCount >= limits.entriesMax * OVERFULL_SHARE;
}

/** Whether a queue's failed jobs fill the margin, so that more failures would find no room. */
export function isFullOfFailures(draft: QueueDraft): boolean {
  const { retrying, resting, dead } = draft.state.jobs.counts;
  const margin = draft.limits.entriesMax * (OVERFULL_SHARE - 1);
  return isOverfull(draft) && retrying + resting + dead >= margin;
}

/** Counts as replaced the superseded ones among locked jobs that are about to return. */
export function countSuperseded(draft: QueueDraft, ranges: readonly JobRange[]): void {
  if (draft.definition.isUniqueByKey !== true) return;
  for (const range of ranges) {
    for (const run of draft.state.jobs.runs(["locked"], range.offset, endOf(range))) {
      if (run.isSuperseded === true) draft.count("replaced", run.count);
    }
  }
}
