import type { JobStart } from "./job.ts";
import { type JobRun, SUSPICION } from "./job-run.ts";

type History = Pick<JobRun, "failedCount" | "suspicion">;

/**
 * Whether a job must run alone, so that a further crash can be blamed on it. That holds up its
 * worker, so a single crash is reason enough only before the last of several attempts.
 */
export function isSuspect({ failedCount, suspicion }: History, attempts: number): boolean {
  if (suspicion !== SUSPICION.once) return suspicion > SUSPICION.once;
  return failedCount > 0 && failedCount + 1 >= attempts;
}

/**
 * Whether a job has failed an attempt when its lock expires. A job that is spared gains suspicion,
 * so one that crashes every worker soon runs alone, and is then always blamed.
 */
export function isBlamed(job: History, start: JobStart, attempts: number): boolean {
  const { failedCount, suspicion } = job;
  if (suspicion === SUSPICION.alone) return true;
  if (start === "ahead" || isSuspect(job, attempts)) return false;
  // A queue with a single attempt asks that a job which has started is not run again.
  if (attempts === 1) return suspicion === SUSPICION.none;
  // The crash may be a neighbour's, so it does not take the last attempt.
  return failedCount + 1 < attempts;
}
