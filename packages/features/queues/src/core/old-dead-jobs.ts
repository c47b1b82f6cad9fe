import { type JobRun, sliceOf } from "./job-run.ts";
import type { JobTable } from "./job-table.ts";
import { stateMask } from "./run-block.ts";

const DEAD = stateMask(["dead"]);

/** When the first of the dead jobs died, or Infinity if there is none. */
export function oldestDeadMs({ blocks }: JobTable): number {
  return blocks.reduce((ms, { summary }) => Math.min(ms, summary.oldestDeadMs), Infinity);
}

/** Up to `maxJobs` of the jobs that died at or before `untilMs`, by offset. */
export function oldDeadJobs(
  { blocks }: JobTable,
  untilMs: number,
  maxJobs: number,
): readonly JobRun[] {
  const runs: JobRun[] = [];
  let jobsLeft = maxJobs;
  for (const block of blocks) {
    if (block.summary.oldestDeadMs > untilMs) continue;
    for (let row = block.find(0, DEAD); row !== undefined; row = block.find(row + 1, DEAD)) {
      if (block.stampAt(row) > untilMs) continue;
      const run = block.runAt(row);
      runs.push(sliceOf(run, 0, run.offset + jobsLeft));
      jobsLeft -= run.count;
      if (jobsLeft <= 0) return runs;
    }
  }
  return runs;
}
