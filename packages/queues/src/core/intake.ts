import type { FoundJobs, ScanRequest, ScanResult } from "./batch-scan.ts";
import type { QueueBound } from "./job.ts";
import { ascending, endOf, type JobRun, joined } from "./job-run.ts";
import { hasRoomFor, isOverfull, type QueueDraft } from "./queue-draft.ts";

const LOOK_AHEAD_SHARE = 1.02;

/** The bound that keeps a queue from looking at further records. */
export function scanBound(draft: QueueDraft): QueueBound | undefined {
  const { state, limits, set } = draft;
  // Folded jobs have a bound too, because their entries split as they come due.
  if (Math.max(set.entryCount, set.foldedCount) >= limits.entriesMax) return "entries";
  return state.isOrderedByKey && state.jobs.counts.waiting >= limits.lookAheadMax
    ? "look-ahead"
    : undefined;
}

/** The records to look at next: folded jobs that are due, then new ones below `endOffset`. */
export function nextScan(
  draft: QueueDraft,
  endOffset: number,
  nowMs: number,
): ScanRequest | undefined {
  const { jobs, isOrderedByKey: wantsKeys } = draft.state;
  // Without room they come only as fast as workers take them.
  if (jobs.counts.folded > 0 && (jobs.counts.waiting === 0 || !isOverfull(draft))) {
    const [due] = jobs.dueRuns(["folded"], nowMs);
    if (due !== undefined) {
      const range = { fromOffset: due.offset, endOffset: endOf(due) };
      return { ...range, wantsKeys, isRepeated: true, runsMax: Infinity, jobsMax: Infinity };
    }
  }
  return scanBound(draft) === undefined ? newRecordsScan(draft, endOffset) : undefined;
}

/**
 * What a read that has begun may add. It goes a little beyond the look-ahead: otherwise each job
 * that leaves a backlog would cost a read of its own.
 */
export function newRecordsScan(draft: QueueDraft, endOffset: number): ScanRequest | undefined {
  const { state, limits, set } = draft;
  const { jobs, scannedTo: fromOffset, isOrderedByKey: wantsKeys } = state;
  const runsMax = Math.min(limits.stepJobsMax, limits.entriesMax - set.entryCount);
  const waitingMax = Math.floor(limits.lookAheadMax * LOOK_AHEAD_SHARE);
  const jobsMax = wantsKeys ? waitingMax - jobs.counts.waiting : Infinity;
  if (fromOffset >= endOffset || runsMax <= 0 || jobsMax <= 0) return undefined;
  return { fromOffset, endOffset, wantsKeys, isRepeated: false, runsMax, jobsMax };
}

/** Makes jobs of what a scan has found. */
export function admit(draft: QueueDraft, { found, endOffset }: ScanResult, nowMs: number): void {
  // Folded jobs come back one run at a time, which would mix up the order of a key.
  const folds = !hasRoomFor(draft, found.length) && !draft.state.isOrderedByKey;
  const runs: JobRun[] = [];
  for (const jobs of found) {
    const run = runOf(jobs, folds, nowMs);
    const last = runs.at(-1);
    const both = last && joined(last, run, 0);
    if (both === undefined) runs.push(run);
    else runs[runs.length - 1] = both;
  }
  draft.decide({ type: "scan", runs, endOffset });
  for (const { offset, count, failure } of found) {
    if (failure === undefined) continue;
    const ranges = [{ offset, count }];
    draft.decide({ type: "back", ranges, state: "dead", timeMs: nowMs, isCounted: false, failure });
    draft.count("dead", count);
  }
}

/** Lets jobs whose time has come wait for a worker. Returns whether more may be due. */
export function admitDue(draft: QueueDraft, nowMs: number): boolean {
  const due: JobRun[] = [];
  let jobCount = 0;
  for (const run of draft.state.jobs.dueRuns(["delayed", "retrying", "resting"], nowMs)) {
    due.push(run);
    jobCount += run.count;
    if (jobCount >= draft.limits.stepJobsMax) break;
  }
  if (due.length > 0) draft.decide({ type: "due", ranges: ascending(due) });
  return jobCount >= draft.limits.stepJobsMax;
}

/** Gives up the jobs whose records are deleted. Returns how many they were. */
export function skipDeleted(draft: QueueDraft, logStartOffset: number): number {
  const { state } = draft;
  if (state.doneOffset >= logStartOffset) return 0;
  const before = state.lostCount;
  draft.decide({ type: "skip", offset: logStartOffset });
  draft.count("lost", state.lostCount - before);
  return state.lostCount - before;
}

function runOf(jobs: FoundJobs, folds: boolean, nowMs: number): JobRun {
  const { offset, count, priority, dueMs, keyHash } = jobs;
  const later = folds ? "folded" : "delayed";
  const [state, stamp] = [dueMs > nowMs ? later : "waiting", Math.max(dueMs, nowMs)] as const;
  return {
    offset,
    count,
    state,
    priority,
    failedCount: 0,
    suspicion: 0,
    stamp,
    keyHash,
    codeNumber: 0,
  };
}
