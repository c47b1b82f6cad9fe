import { type DeadJobs, type EarlierJobs, RESTORED_RUN_JOBS } from "./earlier-jobs.ts";
import { OWN_CODES } from "./failures.ts";
import type { JobRange, OutcomeRange } from "./job.ts";
import { ascending, endOf, type JobRun, sinceMsOf } from "./job-run.ts";
import { restoreOutcomes, saveOutcomes } from "./outcomes/saved-outcomes.ts";
import type { QueueState } from "./queue-state.ts";
import type { RunBlock } from "./run-block.ts";

/** Limits the size of a backup. The jobs after this many ranges count as not scanned yet. */
const RANGES_MAX = 20_000;
const FRESH = { priority: 0, failedCount: 0, suspicion: 0, stamp: 0, keyHash: 0, codeNumber: 0 };

/** What a backup keeps of a queue. A job below `scannedTo` that is in neither list has left. */
export interface SavedJobs extends EarlierJobs {
  readonly scannedTo: number;
  /** How the jobs that have left ended. Older backups lack it. */
  readonly outcomes?: readonly OutcomeRange[];
}

/** By a block's bytes, so that a large backlog which has not changed is not decoded again. */
const unfinishedByChunk = new WeakMap<Uint8Array, readonly JobRange[]>();

export function saveJobs(state: QueueState, rangesMax = RANGES_MAX): SavedJobs {
  let { scannedTo } = state;
  const ranges: JobRange[] = [];
  const dead: DeadJobs[] = [];
  for (const block of state.jobs.blocks) {
    const { offset: from } = block.runAt(0);
    if (ranges.length + dead.length >= rangesMax) {
      scannedTo = from;
      break;
    }
    ranges.push(...unfinishedIn(block));
    for (const run of state.jobs.runs(["dead"], from, block.endAt(block.length - 1))) {
      const { offset, count, priority, keyHash, failedCount, retry } = run;
      const code = state.failures.of(run, offset)?.code ?? "";
      dead.push({
        offset,
        count,
        priority,
        keyHash,
        failedCount,
        sinceMs: sinceMsOf(run),
        code,
        ...(retry && { retry }),
        ...(run.isSuperseded === true && { isSuperseded: true }),
      });
    }
  }
  // A restore ends every lock, and an aborted job ends with its lock.
  const unfinished = without(ascending(ranges), state.aborted);
  const last = unfinished.at(-1);
  // A backlog at the end needs no range, because an ordinary scan finds it again.
  const saved =
    last !== undefined && endOf(last) === scannedTo
      ? { scannedTo: last.offset, unfinished: unfinished.slice(0, -1), dead }
      : { scannedTo, unfinished, dead };
  const outcomes = saveOutcomes(state, saved.scannedTo);
  return outcomes === undefined ? saved : { ...saved, outcomes };
}

export function withoutWorkersCodes(saved: SavedJobs): SavedJobs {
  const dead = saved.dead.map((jobs) =>
    OWN_CODES.includes(jobs.code) ? jobs : { ...jobs, code: "" },
  );
  return { ...saved, dead };
}

/**
 * Adds saved jobs to a queue that was opened at their `scannedTo`. The unfinished ones are folded
 * and due, so the leader reads their times, priorities and keys from the log, in its order.
 */
export function addSavedJobs(
  state: QueueState,
  { unfinished, dead, outcomes }: Omit<SavedJobs, "scannedTo">,
): void {
  if (outcomes !== undefined) state.outcomes = restoreOutcomes(outcomes, state.scannedTo);
  const runs: JobRun[] = [];
  for (const { sinceMs: stamp, code, ...jobs } of dead) {
    const codeNumber = state.failures.add({ ...jobs, count: 0 }, { code, message: "" });
    runs.push({ ...FRESH, ...jobs, state: "dead", stamp, codeNumber });
  }
  for (const range of unfinished) {
    for (let { offset } = range; offset < endOf(range); offset += RESTORED_RUN_JOBS) {
      const count = Math.min(RESTORED_RUN_JOBS, endOf(range) - offset);
      runs.push({ ...FRESH, offset, count, state: "folded" });
    }
  }
  for (const run of runs.toSorted((a, b) => a.offset - b.offset)) state.jobs.append(run);
}

/** Cuts single jobs out of ascending ranges. */
function without(ranges: readonly JobRange[], offsets: ReadonlySet<number>): readonly JobRange[] {
  const descending = [...offsets].toSorted((a, b) => b - a);
  const kept: JobRange[] = [];
  let cut = descending.pop() ?? Infinity;
  for (const range of ranges) {
    let { offset } = range;
    for (; cut < endOf(range); cut = descending.pop() ?? Infinity) {
      if (offset < cut) kept.push({ offset, count: cut - offset });
      offset = Math.max(offset, cut + 1);
    }
    if (offset < endOf(range)) kept.push({ offset, count: endOf(range) - offset });
  }
  return kept;
}

function unfinishedIn(block: RunBlock): readonly JobRange[] {
  const known = unfinishedByChunk.get(block.chunk);
  if (known !== undefined) return known;
  const runs = Array.from({ length: block.length }, (_, row) => block.runAt(row));
  // A restore ends every lock, and a superseded job ends with its lock.
  const ranges = ascending(runs.filter((run) => run.state !== "dead" && run.isSuperseded !== true));
  unfinishedByChunk.set(block.chunk, ranges);
  return ranges;
}
