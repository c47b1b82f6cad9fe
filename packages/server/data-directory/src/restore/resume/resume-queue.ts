import type { ArchiveState, BackedUpJobs } from "@stratalog/archive";
import type { WorkCounts } from "./resumption.ts";

type Range = BackedUpJobs["unfinished"][number];

/** A queue for which every record from `offset` on is a job to run. */
export function jobsFrom(offset: number): BackedUpJobs {
  return { scannedTo: offset, unfinished: [], dead: [] };
}

/**
 * Chooses the jobs of a queue in one partition, from its backups with the oldest first. A job runs
 * if any of them has it unfinished, so a reset or a revival after the first one still counts.
 */
export function resumeQueue(
  steps: readonly BackedUpJobs[],
  newest: BackedUpJobs,
  { startOffset, endOffset, gaps = [] }: Pick<ArchiveState, "startOffset" | "endOffset" | "gaps">,
): { readonly jobs: BackedUpJobs; readonly counts: WorkCounts } {
  const all = [...steps, newest];
  const open = union(all.flatMap(openRangesOf));
  const lowest = Math.min(endOffset, ...all.map((one) => one.scannedTo));
  const scannedTo = Math.max(startOffset, lowest);
  // A job that was dead and no longer is may have been revived and done between two backups.
  const revived = without(union(steps.flatMap(({ dead }) => dead)), newest.dead);
  const lost = union(
    gaps.map(({ fromOffset: offset, endOffset: end }) => ({ offset, count: end - offset })),
  );
  const toRun = without(union([...open, ...revived]), lost);
  const repeated = without(toRun, openRangesOf(newest));
  // The list means nothing for these jobs, and those whose records are gone must not count as done.
  const queued = union([...openRangesOf(newest), ...newest.dead]);
  const outcomes = newest.outcomes && within(without(newest.outcomes, queued), 0, scannedTo);
  return {
    jobs: {
      scannedTo,
      unfinished: within(toRun, startOffset, scannedTo),
      dead: within(without(newest.dead, union([...toRun, ...lost])), startOffset, scannedTo),
      ...(outcomes && { outcomes }),
    },
    counts: {
      pendingCount: countOf(within(toRun, startOffset, endOffset)),
      repeatedCount: countOf(within(repeated, startOffset, endOffset)),
      deletedCount: countOf(within(repeated, 0, startOffset)),
      lostCount: countOf(without(openRangesOf(jobsFrom(endOffset)), openRangesOf(newest))),
    },
  };
}

function openRangesOf({ unfinished, scannedTo }: BackedUpJobs): readonly Range[] {
  return [...unfinished, { offset: scannedTo, count: Number.MAX_SAFE_INTEGER - scannedTo }];
}

function union(ranges: readonly Range[]): readonly Range[] {
  const merged: { offset: number; count: number }[] = [];
  for (const { offset, count } of ranges.toSorted((a, b) => a.offset - b.offset)) {
    const last = merged.at(-1);
    if (last === undefined || endOf(last) < offset) merged.push({ offset, count });
    else last.count = Math.max(last.count, offset + count - last.offset);
  }
  return merged;
}

/** Both lists must be ascending and free of overlaps. */
function without<T extends Range>(ranges: readonly T[], removed: readonly Range[]): readonly T[] {
  const rest: T[] = [];
  let at = 0;
  for (const range of ranges) {
    let from = range.offset;
    for (let cut = removed[at]; cut && cut.offset < endOf(range); cut = removed[++at]) {
      rest.push(...within([range], from, cut.offset));
      from = endOf(cut);
      if (from > endOf(range)) break;
    }
    rest.push(...within([range], from, Infinity));
  }
  return rest;
}

function within<T extends Range>(ranges: readonly T[], from: number, end: number): readonly T[] {
  return ranges.flatMap((range) => {
    const offset = Math.max(range.offset, from);
    const count = Math.min(endOf(range), end) - offset;
    return count > 0 ? [{ ...range, offset, count }] : [];
  });
}

function countOf(ranges: readonly Range[]): number {
  return ranges.reduce((sum, { count }) => sum + count, 0);
}

function endOf({ offset, count }: Range): number {
  return offset + count;
}
