import { type DueEntry, DueQueue, firstWhere, present } from "@stratalog/base";
import { PRIORITY_MAX } from "@stratalog/record-batch";
import type { JobRange } from "./job.ts";
import type { ReadyJobs } from "./job-picker.ts";
import { endOf, type JobRun, sliceOf } from "./job-run.ts";
import type { JobTable } from "./job-table.ts";

const SPLICED_MAX = 4_096;
/** The window is refilled to this multiple of the look-ahead, so that it moves in steps. */
const FILLED_SHARE = 1.02;
/** Jobs that become due or are revived inside the window may grow it to this multiple. */
const OVERFILLED_SHARE = 1.2;

const LINED_STATES = ["waiting", "locked", "retrying", "yielded", "resting"] as const;

/** The line of jobs that have the same key. Dead jobs and delayed new jobs are not in it. */
interface Line {
  /** The job that blocks the key: it is locked, or has been handed out and will be again. */
  holder: number | undefined;
  /** The offsets of the key's other waiting jobs, in ascending order. */
  readonly waiting: number[];
  /** The first job's entry in `#heads`, while that job can be handed out. */
  head: DueEntry<JobRun> | undefined;
}

/** A job's role in its line, or undefined if it is not in one. */
type Place = "holder" | "waiting" | undefined;

/**
 * Tracks which job of each key can be handed out next. Only the leader has this index, and it
 * updates it from the table's changes. Keys are 32-bit hashes. If two keys collide, one merely
 * waits for the other.
 *
 * A job takes far more memory here than in the table, and any number of jobs can become due or be
 * revived at once. So the index covers only a window: the waiting jobs with the lowest offsets,
 * about as many as the look-ahead. A job outside the window never precedes one inside, so the order
 * is kept.
 */
export class KeyOrder implements ReadyJobs {
  readonly #jobs: JobTable;
  readonly #lines = new Map<number, Line>();
  /** The first jobs of all lines that are not blocked, for each priority, ordered by offset. */
  readonly #heads = Array.from({ length: PRIORITY_MAX + 1 }, () => new DueQueue<JobRun>());
  readonly #lookAheadMax: number;
  /** The lines contain the waiting jobs below this offset. Infinity while they contain all. */
  #windowEnd = 0;
  #windowCount = 0;
  #postponedBelow = 0;

  constructor(jobs: JobTable, lookAheadMax: number) {
    this.#jobs = jobs;
    this.#lookAheadMax = lookAheadMax;
    for (const run of jobs.runs(LINED_STATES)) this.#onChange(undefined, run);
    this.#fitWindow();
    jobs.observe((before, after) => {
      this.#onChange(before, after);
      this.#fitWindow();
    });
  }

  /** The number of waiting jobs in the window. */
  get windowCount(): number {
    return this.#windowCount;
  }

  get hasReady(): boolean {
    return this.#heads.some(({ size }) => size > 0);
  }

  first(priority: number): JobRun | undefined {
    return this.#headsOf(priority).first?.value;
  }

  pass(picked: JobRun): void {
    this.#removeHead(present(this.#lines.get(picked.keyHash), "the line of a picked job"));
  }

  /** The offset of the job that is first in a key's line. */
  firstOf(keyHash: number): number | undefined {
    const line = this.#lines.get(keyHash);
    return line?.holder ?? line?.waiting[0];
  }

  /** Blocks each line whose first job is below an offset, and unblocks the others. */
  postponeBelow(offset: number): void {
    this.#postponedBelow = offset;
    for (const [keyHash, line] of this.#lines) this.#renewHead(keyHash, line);
  }

  #onChange(before: JobRun | undefined, after: JobRun | undefined): void {
    const run = after ?? before;
    if (run !== undefined) this.#move(run, placeOf(before), placeOf(after));
  }

  #fitWindow(): void {
    const filledCount = Math.ceil(this.#lookAheadMax * FILLED_SHARE);
    if (this.#windowCount > Math.ceil(this.#lookAheadMax * OVERFILLED_SHARE)) {
      const end = this.#endAfter(0, filledCount);
      // From the back, so that no long line is shifted for each of its jobs.
      for (const run of [...this.#waitingRuns(end, this.#windowEnd)].toReversed()) {
        this.#move(run, "waiting", undefined);
      }
      this.#windowEnd = end;
    } else if (this.#windowEnd !== Infinity && this.#windowCount < this.#lookAheadMax) {
      const from = this.#windowEnd;
      this.#windowEnd = this.#endAfter(from, filledCount - this.#windowCount);
      for (const run of this.#waitingRuns(from, this.#windowEnd)) {
        this.#move(run, undefined, "waiting");
      }
    }
  }

  /** The offset after `jobCount` waiting jobs; Infinity when there are fewer. */
  #endAfter(from: number, jobCount: number): number {
    let left = jobCount;
    for (const run of this.#waitingRuns(from, Infinity)) {
      if (run.count >= left) return run.offset + left;
      left -= run.count;
    }
    return Infinity;
  }

  *#waitingRuns(from: number, end: number): Generator<JobRun> {
    for (const run of this.#jobs.runs(["waiting"], from, end)) {
      if (placeOf(run) === "waiting") yield run;
    }
  }

  #move(run: JobRun, from: Place, to: Place): void {
    const count = Math.max(0, Math.min(endOf(run), this.#windowEnd) - run.offset);
    const isHolder = from === "holder" || to === "holder";
    if (!isHolder && (count === 0 || (from === undefined && to === undefined))) return;
    const line = this.#lines.get(run.keyHash) ?? {
      holder: undefined,
      waiting: [],
      head: undefined,
    };
    const at = insertionPoint(line.waiting, run.offset);
    if (from === "holder") line.holder = undefined;
    if (from === "waiting") {
      line.waiting.splice(at, count);
      this.#windowCount -= count;
    }
    if (to === "holder") line.holder = run.offset;
    if (to === "waiting") {
      insertOffsets(line.waiting, at, { offset: run.offset, count });
      this.#windowCount += count;
    }
    this.#renewHead(run.keyHash, line);
  }

  #renewHead(keyHash: number, line: Line): void {
    this.#removeHead(line);
    const offset = line.holder ?? line.waiting[0];
    if (offset === undefined) {
      this.#lines.delete(keyHash);
      return;
    }
    this.#lines.set(keyHash, line);
    const run = present(this.#jobs.runOf(offset), "the first job of a line");
    if (run.state !== "waiting" || offset < this.#postponedBelow) return;
    line.head = this.#headsOf(run.priority).add(offset, sliceOf(run, offset, offset + 1));
  }

  #removeHead(line: Line): void {
    if (line.head !== undefined) this.#headsOf(line.head.value.priority).remove(line.head);
    line.head = undefined;
  }

  #headsOf(priority: number): DueQueue<JobRun> {
    return present(this.#heads[priority], "the heads of a priority");
  }
}

function placeOf(run: JobRun | undefined): Place {
  if (run?.state === "yielded" || run?.state === "resting") return "holder";
  if (run?.state === "locked" || run?.state === "retrying") return "holder";
  if (run?.state !== "waiting") return undefined;
  return run.failedCount > 0 ? "holder" : "waiting";
}

/** Returns the index of the first element that is not below `offset`. */
function insertionPoint(offsets: readonly number[], offset: number): number {
  return firstWhere(0, offsets.length, (at) => (offsets[at] as number) >= offset);
}

/** Inserts in chunks, because `splice` is fast but accepts only a limited number of arguments. */
function insertOffsets(offsets: number[], at: number, { offset, count }: JobRange): void {
  for (let done = 0; done < count; done += SPLICED_MAX) {
    const length = Math.min(SPLICED_MAX, count - done);
    offsets.splice(at + done, 0, ...Array.from({ length }, (_, next) => offset + done + next));
  }
}
