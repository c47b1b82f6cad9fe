import { type DueEntry, DueQueue, present } from "@stratalog/base";
import { PRIORITY_MAX } from "@stratalog/record-batch";
import type { JobRange } from "./job.ts";
import type { ReadyJobs } from "./job-picker.ts";
import { endOf, type JobRun, sliceOf } from "./job-run.ts";
import type { JobTable } from "./job-table.ts";

const SPLICED_MAX = 4_096;
/** The window is filled to this share of the look-ahead, so that it moves in steps. */
const FILLED_SHARE = 1.02;
/** Jobs that fall due or are revived inside the window may grow it to this share. */
const OVERFILLED_SHARE = 1.2;

const LINED_STATES = ["waiting", "locked", "retrying", "yielded", "resting"] as const;

/** The jobs of one key that count for its order. Dead and new delayed ones do not. */
interface Line {
  /** The job that is out, or was and will be again. */
  holder: number | undefined;
  /** The other waiting jobs, ascending. */
  readonly waiting: number[];
  /** The entry of the line's first job among the heads, while that job may go out. */
  head: DueEntry<JobRun> | undefined;
}

/** Where a job stands in its line; undefined when it does not count for the order. */
type Place = "holder" | "waiting" | undefined;

/**
 * Which job of each key may go out. Only a leader has this index; it follows the table's changes.
 * Keys are 32-bit hashes, so two keys may share a line, which only makes one wait for the other.
 *
 * A job costs far more here than in the table, and any number can fall due or be revived at once.
 * So the index has only a window of the waiting jobs: those with the lowest offsets, about as many
 * as the look-ahead. A job beyond the window is never ahead of one inside, so the order holds.
 */
export class KeyOrder implements ReadyJobs {
  readonly #jobs: JobTable;
  readonly #lines = new Map<number, Line>();
  /** For each priority, ordered by offset. */
  readonly #heads = Array.from({ length: PRIORITY_MAX + 1 }, () => new DueQueue<JobRun>());
  readonly #lookAheadMax: number;
  /** The lines have the waiting jobs below this offset; Infinity while they have all. */
  #windowEnd = 0;
  #windowCount = 0;

  constructor(jobs: JobTable, lookAheadMax: number) {
    this.#jobs = jobs;
    this.#lookAheadMax = lookAheadMax;
    for (const run of jobs.runs(LINED_STATES)) this.#onChange(undefined, run);
    this.#fitWindow();
    jobs.observer = (before, after) => {
      this.#onChange(before, after);
      this.#fitWindow();
    };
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
    if (run.state !== "waiting") return;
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

/** The place of the first offset that is not below `offset`. */
function insertionPoint(offsets: readonly number[], offset: number): number {
  let [low, high] = [0, offsets.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((offsets[middle] ?? Infinity) >= offset) high = middle;
    else low = middle + 1;
  }
  return low;
}

/** `splice` moves the rest of a long line at the speed of memory, but takes few arguments. */
function insertOffsets(offsets: number[], at: number, { offset, count }: JobRange): void {
  for (let done = 0; done < count; done += SPLICED_MAX) {
    const length = Math.min(SPLICED_MAX, count - done);
    offsets.splice(at + done, 0, ...Array.from({ length }, (_, next) => offset + done + next));
  }
}
