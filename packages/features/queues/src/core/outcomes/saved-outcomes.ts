import type { OutcomeRange } from "../job.ts";
import type { QueueState } from "../queue-state.ts";
import { OutcomeTable } from "./outcome-table.ts";

/** Limits the size of a backup, which is written whole every time. */
const PAGES_MAX = 2;

/**
 * The known outcomes below `end`, for a backup. Successes are listed too, so a job that a restore
 * cuts out of the list becomes unknown and not done.
 */
export function saveOutcomes(state: QueueState, end: number): readonly OutcomeRange[] | undefined {
  const table = state.outcomes?.clone();
  if (table === undefined) return undefined;
  while (table.pages.length > PAGES_MAX) table.forgetOldest();
  // A restore drops these jobs with their locks. A superseded one may succeed after the backup.
  for (const run of state.jobs.runs(["locked"])) {
    if (run.isSuperseded === true) table.add(run, "unknown");
  }
  for (const offset of state.aborted) table.add({ offset, count: 1 }, "cancelled");
  return [...table.within(0, end)].filter(({ outcome }) => outcome !== "unknown");
}

/** The list may cover unfinished jobs. They are below `knownFrom`, so their end overwrites it. */
export function restoreOutcomes(saved: readonly OutcomeRange[], scannedTo: number): OutcomeTable {
  const table = new OutcomeTable(scannedTo);
  for (const range of saved) table.add(range, range.outcome);
  return table;
}
