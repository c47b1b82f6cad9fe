// A job that is aborted stays locked until its worker lets go of it. So it still blocks its key, and
// counts as running, while its handler winds down.
import type { AbortedJob, JobRange } from "./job.ts";
import { ascending, endOf, type JobRun, lockTokenOf, sliceOf } from "./job-run.ts";
import type { QueueDraft } from "./queue-draft.ts";
import type { QueueState } from "./queue-state.ts";

/** The aborted jobs that workers still hold. */
export function abortedJobs({ aborted, jobs, locks }: QueueState): readonly AbortedJob[] {
  return [...aborted].flatMap((offset) => {
    const run = jobs.runOf(offset);
    const lock = run && locks.get(lockTokenOf(run));
    return run && lock ? [{ offset, token: lockTokenOf(run), worker: lock.worker }] : [];
  });
}

/**
 * Removes the aborted jobs among those that are leaving their lock, and returns the others. Without
 * an aborted job, the result is `held` itself.
 */
export function removeAborted(draft: QueueDraft, held: readonly JobRun[]): readonly JobRun[] {
  const { aborted } = draft.state;
  if (aborted.size === 0) return held;
  const removed: JobRange[] = [];
  const others: JobRun[] = [];
  for (const run of held) {
    let from = run.offset;
    for (let offset = from; offset < endOf(run); offset++) {
      if (!aborted.has(offset)) continue;
      removed.push({ offset, count: 1 });
      if (from < offset) others.push(sliceOf(run, from, offset));
      from = offset + 1;
    }
    if (from < endOf(run)) others.push(sliceOf(run, from, endOf(run)));
  }
  if (removed.length === 0) return held;
  draft.decide({ type: "done", ranges: ascending(removed) });
  return others;
}
