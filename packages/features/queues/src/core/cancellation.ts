import { CodedError } from "@stratalog/base";
import { CANCEL_OUTCOMES, type CancelOptions, type CancelOutcome } from "./job.ts";
import type { QueueDraft } from "./queue-draft.ts";
import { ABORTED_JOBS_MAX } from "./queue-limits.ts";

/** How many jobs can be cancelled before their records have been scanned. */
const CANCELLED_AHEAD_MAX = 10_000;

/**
 * Cancels jobs, or throws without changing any. The command follows the records in the log, so
 * those below `logEndOffset` need not be committed yet.
 */
export function cancelJobs(
  draft: QueueDraft,
  offsets: readonly number[],
  partition: { readonly name: string; readonly logEndOffset: number },
  { aborts = false, isDryRun = false }: CancelOptions,
): CancelOutcome {
  const { jobs, scannedTo, cancelled, aborted } = draft.state;
  let aheadCount = cancelled.size;
  const outcomes = offsets.map((offset): CancelOutcome => {
    const run = jobs.runOf(offset);
    if (run === undefined) {
      const isAhead = offset >= scannedTo && offset < partition.logEndOffset;
      if (!isAhead || cancelled.has(offset)) return "not-found";
      checkRoomAhead(aheadCount++, partition.name);
    }
    if (run?.state !== "locked") return "cancelled";
    if (aborts && !aborted.has(offset)) checkAbort(draft, partition.name);
    return aborts ? "aborted" : "locked";
  });
  for (const [at, offset] of isDryRun ? [] : offsets.entries()) {
    const ranges = [{ offset, count: 1 }];
    if (outcomes[at] === "cancelled") draft.decide({ type: "done", ranges });
    if (outcomes[at] === "aborted" && !aborted.has(offset)) draft.decide({ type: "abort", ranges });
  }
  return combinedOutcome(outcomes);
}

/** The outcome of a call that has met several jobs. */
export function combinedOutcome(outcomes: readonly CancelOutcome[]): CancelOutcome {
  return CANCEL_OUTCOMES.find((outcome) => outcomes.includes(outcome)) ?? "not-found";
}

function checkRoomAhead(aheadCount: number, partition: string): void {
  if (aheadCount < CANCELLED_AHEAD_MAX) return;
  throw new CodedError(
    "THROTTLED",
    `only ${aheadCount} unscanned jobs of ${partition} can be cancelled while the ` +
      "queue is at a limit; cancel this one when earlier jobs are done",
  );
}

function checkAbort({ state }: QueueDraft, partition: string): void {
  if (state.aborted.size < ABORTED_JOBS_MAX) return;
  throw new CodedError(
    "THROTTLED",
    `${state.aborted.size} jobs of ${partition} are aborted but still running; abort this one ` +
      "when their handlers have returned",
  );
}
