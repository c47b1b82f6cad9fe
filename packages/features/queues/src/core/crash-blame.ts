import type { JobStart } from "./job.ts";
import { type JobRun, SUSPICION } from "./job-run.ts";

type History = Pick<JobRun, "failedCount" | "suspicion">;

/**
 * Whether a job must run alone, so that another crash can be blamed on it. Running alone stalls the
 * worker's other jobs, so it normally takes two crashes. One is enough before the last of several
 * attempts.
 */
export function isSuspect({ failedCount, suspicion }: History, attempts: number): boolean {
  if (suspicion !== SUSPICION.once) return suspicion > SUSPICION.once;
  return failedCount > 0 && failedCount + 1 >= attempts;
}

/**
 * Whether an expired lock counts as a failed attempt for this job. A job that is spared becomes
 * more suspect. So a job that crashes every worker soon runs alone, and from then on is always
 * blamed.
 */
export function isBlamed(job: History, start: JobStart, attempts: number): boolean {
  const { failedCount, suspicion } = job;
  if (suspicion === SUSPICION.alone) return true;
  if (start === "ahead" || isSuspect(job, attempts)) return false;
  // With a single attempt, the user wants a job that has started never to run again.
  if (attempts === 1) return true;
  // Another job may have caused the crash, so it must not use up this job's last attempt.
  return failedCount + 1 < attempts;
}
