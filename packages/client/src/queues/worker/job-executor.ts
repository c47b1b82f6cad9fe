import type { ErrorReports } from "./error-reports.ts";
import type { HeldJob } from "./held-job.ts";

/** Who runs the jobs of a fetcher. */
export interface JobExecutor {
  /** Jobs that it could begin now. */
  readonly freeCount: number;
  /** Jobs to lock beyond those. */
  aheadCount(nowMs: number, jobBytes: number): number;
  /** Jobs have arrived, this long after they were both asked for and available. */
  noteTake?(tookMs: number): void;
  /** `next` may have a job. */
  onJobs(): void;
  /** Jobs have waited too long, and were given back. */
  onSurplus(): void;
  /** A job that has begun was cancelled, and its signal has aborted. */
  onCancelled?(job: HeldJob): void;
  /** Runs suspects alone. Without it, an expired lock costs each of its jobs an attempt. */
  readonly suspects?: { readonly holdsOthers: boolean; add(job: HeldJob): void };
  readonly errors?: ErrorReports | undefined;
}
