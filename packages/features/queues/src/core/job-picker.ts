import { PRIORITY_MAX } from "@stratalog/record-batch";
import { attemptsOf } from "./job-retry.ts";
import { endOf, type JobRun, sliceOf } from "./job-run.ts";
import type { JobTable } from "./job-table.ts";

/**
 * After this many jobs with a higher priority have overtaken the oldest job, that job goes next.
 */
export const OVERTAKINGS_MAX = 15;

/** The jobs that can be handed out now, by priority and offset. */
export interface ReadyJobs {
  first(priority: number): JobRun | undefined;
  /** Advances `first` past jobs that were picked from its start. */
  pass(picked: JobRun): void;
}

/** Returns the waiting jobs from an offset on that `mayGo` allows. Valid until the table changes. */
export function waitingJobs(
  jobs: JobTable,
  fromOffset: number,
  mayGo: (run: JobRun) => boolean,
): ReadyJobs {
  const positions: number[] = [];
  return {
    first(priority) {
      let run = jobs.firstWaiting(priority, positions[priority] ?? fromOffset);
      while (run !== undefined && !mayGo(run)) run = jobs.firstWaiting(priority, endOf(run));
      return run;
    },
    pass(picked) {
      positions[picked.priority] = endOf(picked);
    },
  };
}

/** Whether jobs that have failed before have one attempt left. */
export function isAtLastAttempt(run: JobRun, queueAttempts: number): boolean {
  return run.failedCount > 0 && run.failedCount + 1 >= attemptsOf(run, queueAttempts);
}

/** Chooses the jobs of a take: the most urgent first, without starving the others. */
export class JobPicker {
  #overtakingCount = 0;

  /**
   * A job's last attempt is handed out alone. If it crashes the worker, no other job loses its last
   * attempt with it.
   */
  pick(ready: ReadyJobs, maxJobs: number, queueAttempts: number): readonly JobRun[] {
    const heads = Array.from({ length: PRIORITY_MAX + 1 }, (_, priority) => ready.first(priority));
    const picked: JobRun[] = [];
    for (let left = maxJobs; left > 0;) {
      const next = this.#next(heads);
      if (next === undefined) break;
      const { run, isOldest } = next;
      const isLastAttempt = isAtLastAttempt(run, queueAttempts);
      if (isLastAttempt && picked.length > 0) break;
      const jobs = sliceOf(run, 0, run.offset + Math.min(left, isLastAttempt ? 1 : next.countMax));
      picked.push(jobs);
      ready.pass(jobs);
      this.#overtakingCount = isOldest ? 0 : this.#overtakingCount + jobs.count;
      if (isLastAttempt) break;
      heads[run.priority] = ready.first(run.priority);
      left -= jobs.count;
    }
    return picked;
  }

  #next(heads: readonly (JobRun | undefined)[]) {
    let urgent: JobRun | undefined;
    let oldest: JobRun | undefined;
    for (const head of heads) {
      if (head === undefined) continue;
      urgent = head;
      if (oldest === undefined || head.offset < oldest.offset) oldest = head;
    }
    if (urgent === undefined || oldest === undefined) return undefined;
    if (urgent === oldest) return { run: oldest, isOldest: true, countMax: Infinity };
    const countMax = OVERTAKINGS_MAX - this.#overtakingCount;
    return countMax > 0
      ? { run: urgent, isOldest: false, countMax }
      : { run: oldest, isOldest: true, countMax: 1 };
  }
}
