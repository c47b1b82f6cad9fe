import type { OwnJobs } from "@stratalog/protocol";
import { HeldLock } from "../core/held-lock.ts";
import { JOB_DISOWNED } from "../core/settlement.ts";
import type { Reported } from "./report-box.ts";

const RELEASE = { outcome: JOB_DISOWNED, answer: undefined, settledMs: 0, isRepeated: false };

/**
 * Returns releases for the jobs that a leader has locked for this worker, and that never arrived.
 * `known` must have each job that did arrive until a leader has confirmed its outcome. After that
 * the job has left its lock, and a release cannot make it run again.
 */
export function releasesOfUnreceived(
  locked: readonly OwnJobs[],
  known: readonly Reported[],
): readonly Reported[] {
  const had = new Set(
    known.map(({ lock, token, offset }) => `${lock.partition}/${token}/${offset}`),
  );
  return locked.flatMap(({ partition, token, offset: first, count }) => {
    const lock = new HeldLock({ partition, token, lockMs: 0 }, 0);
    return Array.from({ length: count }, (_, index) => first + index)
      .filter((offset) => !had.has(`${partition}/${token}/${offset}`))
      .map((offset) => ({ ...RELEASE, lock, token, offset }));
  });
}
