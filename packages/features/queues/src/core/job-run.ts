import type { JobRange, JobRetry, JobState } from "./job.ts";
import { isSameRetry } from "./job-retry.ts";

/**
 * The public job states, and three internal ones:
 * - folded: delayed jobs that share one entry to save memory. Their due times are read from the log
 * again when the earliest is due.
 * - yielded: released jobs that take turns with the other waiting jobs.
 * - resting: released jobs with a delay. They become yielded when it ends.
 */
export type RunState = JobState | "folded" | "yielded" | "resting";

/** The index of a state in this list is its stored number, so the order must not change. */
export const RUN_STATES: readonly RunState[] = [
  "waiting",
  "delayed",
  "locked",
  "retrying",
  "dead",
  "folded",
  "yielded",
  "resting",
];

/** The states in which a job waits for a duration, and not for a time of day. */
export const BACKOFF_STATES: readonly RunState[] = ["retrying", "resting"];

/** The state that users see. */
export function shownState(state: RunState): JobState {
  if (state === "folded") return "delayed";
  if (state === "yielded") return "waiting";
  return state === "resting" ? "retrying" : state;
}

/** The values of `JobRun.suspicion`. "alone" occurs only while the job is locked. */
export const SUSPICION = { none: 0, once: 1, twice: 2, alone: 3 } as const;

/** Consecutive jobs in the same state, stored as one entry. Jobs that are done have no entry. */
export interface JobRun extends JobRange {
  readonly state: RunState;
  readonly priority: number;
  readonly failedCount: number;
  /** How many workers in a row have crashed while holding the job. See `SUSPICION`. */
  readonly suspicion: number;
  /**
   * One stored number whose meaning depends on `state`. Read it with {@link lockTokenOf}, {@link
   * dueMsOf} or {@link sinceMsOf}.
   */
  readonly stamp: number;
  /** 0 unless the queue is ordered, unique or fair by key. */
  readonly keyHash: number;
  /** Another job has taken the key of this locked or dead one, which therefore never waits again. */
  readonly isSuperseded?: boolean | undefined;
  /** The last failure's code, as a position from 1 in the queue's list of codes. 0 means none. */
  readonly codeNumber: number;
  /** Folded jobs keep this only if they agree on it. It is read again with their due times. */
  readonly retry?: JobRetry | undefined;
}

export const RUN_JOBS_MAX = 0xffff;
/** Limits how many records must be read again when one folded job is due. */
const FOLDED_JOBS_MAX = 1_024;

/** The token of the lock that holds a locked run. */
export function lockTokenOf(run: JobRun): number {
  return run.stamp;
}

/** When a delayed, folded, retrying or resting run is due. */
export function dueMsOf(run: JobRun): number {
  return run.stamp;
}

/** Since when a waiting, yielded or dead run has been in that state. */
export function sinceMsOf(run: JobRun): number {
  return run.stamp;
}

/** Whether a newer job with the same key only supersedes these jobs, instead of removing them. */
export function survivesReplacement(run: JobRun | undefined): boolean {
  return run?.state === "locked" || run?.state === "dead";
}

/** The offset after a range. */
export function endOf({ offset, count }: JobRange): number {
  return offset + count;
}

/** The part of a run within [from, end). */
export function sliceOf(run: JobRun, from: number, end: number): JobRun {
  const offset = Math.max(run.offset, from);
  const count = Math.min(endOf(run), end) - offset;
  return count === run.count ? run : { ...run, offset, count };
}

/**
 * Merges two adjacent runs of new jobs, or returns undefined if they differ. Jobs that began to
 * wait within `toleranceMs` of each other count as equally old.
 */
export function joined(a: JobRun, b: JobRun, toleranceMs: number): JobRun | undefined {
  const count = a.count + b.count;
  if (endOf(a) !== b.offset || a.state !== b.state || count > RUN_JOBS_MAX) return undefined;
  if (a.isSuperseded !== b.isSuperseded) return undefined;
  const hasSameRetry = isSameRetry(a.retry, b.retry);
  if (a.state === "folded") {
    const stamp = Math.min(dueMsOf(a), dueMsOf(b));
    const retry = hasSameRetry ? a.retry : undefined;
    return count > FOLDED_JOBS_MAX ? undefined : { ...a, count, stamp, retry };
  }
  const isNew = a.failedCount === 0 && a.suspicion === SUSPICION.none;
  const isAlike = a.priority === b.priority && a.keyHash === b.keyHash && isNew && hasSameRetry;
  const apartMs = Math.abs(a.stamp - b.stamp);
  return isAlike && apartMs <= (a.state === "waiting" ? toleranceMs : 0)
    ? { ...a, count }
    : undefined;
}

/** The same jobs in ascending order, in as few ranges as possible. The ranges must not overlap. */
export function ascending(ranges: readonly JobRange[]): readonly JobRange[] {
  const result: { offset: number; count: number }[] = [];
  for (const { offset, count } of ranges.toSorted((a, b) => a.offset - b.offset)) {
    const last = result.at(-1);
    if (last !== undefined && endOf(last) === offset) last.count += count;
    else result.push({ offset, count });
  }
  return result;
}

/** The number of jobs in all ranges. */
export function countOf(ranges: readonly JobRange[]): number {
  return ranges.reduce((sum, { count }) => sum + count, 0);
}

/** Splits the jobs into at most `shareCount` parts. All but the last have the same size. */
export function sharesOf(ranges: readonly JobRange[], shareCount: number): readonly JobRange[][] {
  const size = Math.ceil(countOf(ranges) / shareCount);
  const shares: JobRange[][] = [];
  let freeCount = 0;
  for (const range of ranges) {
    for (let { offset } = range; offset < endOf(range);) {
      if (freeCount === 0) {
        shares.push([]);
        freeCount = size;
      }
      const count = Math.min(freeCount, endOf(range) - offset);
      shares.at(-1)?.push({ offset, count });
      offset += count;
      freeCount -= count;
    }
  }
  return shares;
}
