import type { Input, JobAction, JobResult, JobSettlement, RefusedJobs } from "@stratalog/protocol";
import type { JobError } from "./job-error.ts";

/** What became of a job. */
export interface Outcome {
  /** "begin" announces a suspect. It and "progress" end nothing, but are sent like outcomes. */
  readonly action: "done" | "retry" | "fail" | "release" | "begin" | "progress";
  /** For done, in a queue that keeps results. */
  readonly result?: Partial<JobResult> | undefined;
  /** JSON text. */
  readonly progress?: string | undefined;
  /** For a release: the job takes turns with the other waiting jobs, instead of going first. */
  readonly yields?: boolean | undefined;
  /** For a release: `delayMs` applies to the whole queue. */
  readonly holdsQueue?: boolean | undefined;
  readonly delayMs?: number | undefined;
  readonly failure?: JobError | undefined;
  /** What `failure` was made from. It stays in the worker. */
  readonly error?: unknown;
}

/** Jobs with the same object as their outcome can share one settlement. */
export const JOB_DONE: Outcome = { action: "done" };
export const JOB_RELEASED: Outcome = { action: "release" };
export const JOB_YIELDED: Outcome = { action: "release", yields: true };
/** Releases a job that the worker does not have. It may be long settled, so a refusal is normal. */
export const JOB_DISOWNED: Outcome = { action: "release" };

/** An outcome on its way to a broker. */
export interface Settling {
  readonly token: number;
  readonly offset: number;
  readonly outcome: Outcome;
  /** An earlier try may have taken effect. */
  isRepeated: boolean;
}

const ACTIONS: Readonly<Record<Outcome["action"], JobAction>> = {
  done: "JOB_ACTION_DONE",
  retry: "JOB_ACTION_RETRY",
  fail: "JOB_ACTION_FAIL",
  release: "JOB_ACTION_RELEASE",
  begin: "JOB_ACTION_BEGIN",
  progress: "JOB_ACTION_PROGRESS",
};

/** Sorts outcomes of one partition, and joins neighbours that are alike into runs. */
export function runsOf<Item extends Settling>(items: Item[]): Item[][] {
  items.sort((a, b) => a.offset - b.offset);
  const runs: Item[][] = [];
  let run: Item[] = [];
  let last: Item | undefined;
  for (const item of items) {
    const isNext = last?.token === item.token && last.offset + 1 === item.offset;
    if (isNext && last?.outcome === item.outcome) run.push(item);
    else {
      run = [item];
      runs.push(run);
    }
    last = item;
  }
  return runs;
}

/** A run, which is never empty, for the wire. */
export function settlementOf(run: readonly Settling[]): Input<JobSettlement> {
  const { token, offset, outcome } = run[0] as Settling;
  const { action, delayMs, failure, yields, holdsQueue: holdQueue } = outcome;
  return {
    token,
    offset,
    count: run.length,
    action: ACTIONS[action],
    progress: outcome.progress,
    result: outcome.result,
    delayMs,
    failure,
    yields,
    holdQueue,
  };
}

/**
 * The outcomes that did not count, or may not have. A repeated one is refused also when its first
 * try took effect. A "done" has counted if the job has left the queue. Any other outcome has counted
 * if its lock cannot have run out yet, because then nothing else can have taken the job from it.
 */
export function lostOf<Item extends Settling>(
  runs: readonly (readonly Item[])[],
  refused: readonly RefusedJobs[],
  isLockValid: (item: Item) => boolean,
): Set<Item> {
  const lost = new Set<Item>();
  for (const { index, offset, count, finished, expired } of refused) {
    const run = runs[index] ?? [];
    const start = offset - (run[0]?.offset ?? 0);
    for (const item of run.slice(start, start + count)) {
      const { action } = item.outcome;
      if (action === "progress" || item.outcome === JOB_DISOWNED) continue;
      const hasCounted = action === "done" ? finished : !expired && isLockValid(item);
      if (!item.isRepeated || action === "begin" || !hasCounted) lost.add(item);
    }
  }
  return lost;
}
