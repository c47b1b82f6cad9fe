import { reachedScanLimit } from "./intake.ts";
import type { JobFilter, JobRange, JobView, QueueBound, QueueStatus } from "./job.ts";
import {
  dueMsOf,
  endOf,
  type JobRun,
  lockTokenOf,
  RUN_STATES,
  shownState,
  sinceMsOf,
  sliceOf,
} from "./job-run.ts";
import type { QueueDraft } from "./queue-draft.ts";
import type { QueueState } from "./queue-state.ts";

const OPEN_STATES = RUN_STATES.filter((state) => state !== "dead");

/** The result of one step of a search. `nextOffset` is undefined when the search is complete. */
export interface Selected {
  readonly runs: readonly JobRun[];
  readonly nextOffset: number | undefined;
}

/** The records that can become jobs: those below `endOffset` that are not aborted. */
export interface Backlog {
  readonly endOffset: number;
  /** The aborted ranges, in ascending order. */
  readonly aborted: readonly JobRange[];
}

export function queueStatus(draft: QueueDraft, backlog: Backlog, nowMs: number): QueueStatus {
  const { state, set, limits } = draft;
  const { jobs, scannedTo, doneOffset, lostCount } = state;
  const { waiting, delayed, folded, locked, retrying, dead, yielded, resting } = jobs.counts;
  const [open] = jobs.runs(OPEN_STATES);
  const bounds: QueueBound[] = [];
  const bound = reachedScanLimit(draft);
  if (bound !== undefined) bounds.push(bound);
  if (set.lockCount >= limits.locksMax) bounds.push("locks");
  const unscanned = unscannedCount(state, 0, backlog);
  return {
    counts: {
      waiting: waiting + yielded + unscanned,
      delayed: delayed + folded,
      locked,
      retrying: retrying + resting,
      dead,
    },
    oldestMs: Math.max(0, nowMs - jobs.oldestWaitingMs),
    startOffset: open?.offset ?? scannedTo,
    doneOffset,
    endOffset: Math.max(backlog.endOffset, scannedTo),
    lostCount,
    bounds,
  };
}

/**
 * Counts the records from `from` on that are not scanned yet, except aborted and cancelled ones.
 */
export function unscannedCount(state: QueueState, from: number, backlog: Backlog): number {
  const cancelled = [...state.cancelled].map((offset) => ({ offset, count: 1 }));
  const gone = [...backlog.aborted, ...cancelled].toSorted((a, b) => a.offset - b.offset);
  let count = 0;
  let next = Math.max(from, state.scannedTo);
  for (const range of gone) {
    count += Math.max(0, Math.min(range.offset, backlog.endOffset) - next);
    next = Math.max(next, endOf(range));
  }
  return count + Math.max(0, backlog.endOffset - next);
}

/**
 * Selects up to `maxJobs` jobs that match a filter. One call examines at most `stepJobsMax` runs.
 */
export function select(draft: QueueDraft, filter: JobFilter, maxJobs: number): Selected {
  const { state, limits } = draft;
  const states = RUN_STATES.filter((each) => filter.states.includes(shownState(each)));
  const runs: JobRun[] = [];
  let jobsLeft = maxJobs;
  let runsLeft = limits.stepJobsMax;
  for (const whole of state.jobs.runs(states, filter.fromOffset, filter.endOffset)) {
    if (jobsLeft === 0 || runsLeft-- === 0) return { runs, nextOffset: whole.offset };
    if (!fits(state, whole, filter)) continue;
    const run = sliceOf(whole, 0, whole.offset + jobsLeft);
    runs.push(run);
    jobsLeft -= run.count;
    if (run !== whole) return { runs, nextOffset: endOf(run) };
  }
  return { runs, nextOffset: undefined };
}

/** What only the leader knows of a job. */
export interface LeaderJobInfo {
  lockLeftMs(token: number): number;
  firstOfKey(keyHash: number): number | undefined;
  progressOf(offset: number): string | undefined;
}

/** The jobs of a run, one by one. */
export function viewsOf(state: QueueState, run: JobRun, info: LeaderJobInfo): readonly JobView[] {
  const { priority, failedCount } = run;
  const token = lockTokenOf(run);
  const lock = run.state === "locked" ? state.locks.get(token) : undefined;
  const first = run.state === "waiting" ? info.firstOfKey(run.keyHash) : undefined;
  return Array.from({ length: run.count }, (_, at) => {
    const offset = run.offset + at;
    return {
      offset,
      state: shownState(run.state),
      priority,
      failedCount,
      ...run.retry,
      timeMs: timeOf(state, run),
      failure: state.failures.of(run, offset),
      ...(lock && { lock: { worker: lock.worker, token, leftMs: info.lockLeftMs(token) } }),
      progress: info.progressOf(offset),
      ...(state.aborted.has(offset) && { isAborted: true }),
      behindOffset: first === offset ? undefined : first,
    };
  });
}

function fits(state: QueueState, run: JobRun, { code, sinceMs, untilMs }: JobFilter): boolean {
  if (code !== undefined && state.failures.of(run, run.offset)?.code !== code) return false;
  const timeMs = timeOf(state, run);
  return timeMs >= (sinceMs ?? 0) && timeMs < (untilMs ?? Infinity);
}

function timeOf({ locks }: QueueState, run: JobRun): number {
  if (run.state === "locked") return locks.get(lockTokenOf(run))?.takenMs ?? 0;
  const state = shownState(run.state);
  return state === "delayed" || state === "retrying" ? dueMsOf(run) : sinceMsOf(run);
}
