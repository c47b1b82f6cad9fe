import { endOf, type JobRun, lockTokenOf } from "./job-run.ts";
import type { JobTable } from "./job-table.ts";
import { PROGRESS_JOBS_MAX } from "./queue-limits.ts";

/**
 * The progress that workers have reported for their locked jobs. Only the leader has it. A value
 * counts while the lock that reported it holds the job, so a new attempt starts without one.
 */
export class JobProgressTable {
  readonly #jobs: JobTable;
  /** By offset, with the most recent report last. */
  readonly #reports = new Map<number, { readonly token: number; readonly json: string }>();

  constructor(jobs: JobTable) {
    this.#jobs = jobs;
  }

  set(locked: JobRun, json: string): void {
    for (let { offset } = locked; offset < endOf(locked); offset++) {
      this.#reports.delete(offset);
      this.#reports.set(offset, { token: lockTokenOf(locked), json });
    }
    for (const oldest of this.#reports.keys()) {
      if (this.#reports.size <= PROGRESS_JOBS_MAX) return;
      this.#reports.delete(oldest);
    }
  }

  of(offset: number): string | undefined {
    const report = this.#reports.get(offset);
    if (report === undefined) return undefined;
    const run = this.#jobs.runOf(offset);
    return run?.state === "locked" && lockTokenOf(run) === report.token ? report.json : undefined;
  }

  /** Frees the reports of attempts that have ended. */
  sweep(): void {
    for (const offset of this.#reports.keys()) {
      if (this.of(offset) === undefined) this.#reports.delete(offset);
    }
  }
}
