import type { FoundJobs, ScanRequest, ScanResult } from "./batch-scan.ts";
import type { QueueBound } from "./job.ts";
import { ascending, endOf, type JobRun, joined } from "./job-run.ts";
import { hasRoomFor, isOverfull, type QueueDraft } from "./queue-draft.ts";

const LOOK_AHEAD_SHARE = 1.02;

/** Returns the limit that stops a queue from scanning further records, if it has reached one. */
export function reachedScanLimit(draft: QueueDraft): QueueBound | undefined {
  const { state, limits, set } = draft;
  // Folded jobs count against the limit too, because each may need its own entry once it is due.
  if (Math.max(set.entryCount, set.foldedCount) >= limits.entriesMax) return "entries";
  return state.isOrderedByKey && state.jobs.counts.waiting >= limits.lookAheadMax
    ? "look-ahead"
    : undefined;
}

/**
 * Chooses the records to scan next: folded jobs that are due and not postponed, then new ones below
 * `endOffset`.
 */
export function nextScan(
  draft: QueueDraft,
  endOffset: number,
  nowMs: number,
  postponedBelow: number,
): ScanRequest | undefined {
  const { jobs } = draft.state;
  // When there is no room for entries, unfold jobs only after workers have taken all waiting ones.
  if (jobs.counts.folded > 0 && (jobs.counts.waiting === 0 || !isOverfull(draft))) {
    for (const due of jobs.dueRuns(["folded"], nowMs)) {
      if (due.offset < postponedBelow && usesKeys(draft)) break;
      if (due.offset < postponedBelow) continue;
      const range = { fromOffset: due.offset, endOffset: endOf(due) };
      return {
        ...range,
        ...wantedKeys(draft),
        isRepeated: true,
        runsMax: Infinity,
        jobsMax: Infinity,
      };
    }
  }
  // The keys of folded jobs are unknown, so nothing may overtake them where keys matter.
  if (usesKeys(draft) && jobs.counts.folded > 0) return undefined;
  return reachedScanLimit(draft) === undefined ? newRecordsScan(draft, endOffset) : undefined;
}

/**
 * Returns the request for scanning new records, or undefined if there are none or no room. It may
 * exceed the look-ahead a little. Otherwise every job that leaves a full queue would cause a read
 * for just one record.
 */
export function newRecordsScan(draft: QueueDraft, endOffset: number): ScanRequest | undefined {
  const { state, limits, set } = draft;
  const { jobs, scannedTo: fromOffset, isOrderedByKey } = state;
  const runsMax = Math.min(limits.stepJobsMax, limits.entriesMax - set.entryCount);
  const waitingMax = Math.floor(limits.lookAheadMax * LOOK_AHEAD_SHARE);
  const jobsMax = isOrderedByKey ? waitingMax - jobs.counts.waiting : Infinity;
  if (fromOffset >= endOffset || runsMax <= 0 || jobsMax <= 0) return undefined;
  return { fromOffset, endOffset, ...wantedKeys(draft), isRepeated: false, runsMax, jobsMax };
}

/** Adds the jobs that a scan has found to the queue. */
export function admit(draft: QueueDraft, { found, endOffset }: ScanResult, nowMs: number): void {
  // Folded jobs lose their keys, and are unfolded one run at a time, which would reorder a key.
  // In a fair queue, the due jobs of one key would wait behind the folded ones of all others.
  const mayFold = !usesKeys(draft) && draft.definition.isFairByKey !== true;
  const folds = mayFold && !hasRoomFor(draft, found.length);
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

/** Makes the jobs that are due available to workers. Returns whether more may be due. */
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

/** Drops the jobs whose records have been deleted, and returns their number. */
export function skipDeleted(draft: QueueDraft, logStartOffset: number): number {
  const { state } = draft;
  if (state.doneOffset >= logStartOffset) return 0;
  const before = state.lostCount;
  draft.decide({ type: "skip", offset: logStartOffset });
  draft.count("lost", state.lostCount - before);
  return state.lostCount - before;
}

function usesKeys({ state, definition }: QueueDraft): boolean {
  return state.isOrderedByKey || definition.isUniqueByKey === true;
}

function wantedKeys({ state, definition }: QueueDraft) {
  const isFair = definition.isFairByKey === true;
  return {
    wantsKeys: state.isOrderedByKey || isFair,
    groupsKeyless: isFair,
    wantsKeyBytes: definition.isUniqueByKey === true,
  };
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
    retry: jobs.retry,
  };
}
