import { type DueEntry, DueQueue, present } from "@stratalog/base";
import { PRIORITY_MAX } from "@stratalog/record-batch";
import type { ReadyJobs } from "./job-picker.ts";
import { type JobRun, sliceOf } from "./job-run.ts";
import type { JobTable } from "./job-table.ts";

const SPLICED_MAX = 4_096;

/** The jobs of one key that count for its order. Dead and new delayed ones do not. */
interface Line {
  /** The job that is out, or was and will be again. */
  holder: number | undefined;
  /** The other waiting jobs, ascending. */
  readonly waiting: number[];
  /** The entry of the line's first job among the heads, while that job may go out. */
  head: DueEntry<JobRun> | undefined;
}

/**
 * Which job of each key may go out. Only a leader has this index; it follows the table's changes.
 * Keys are 32-bit hashes, so two keys may share a line, which only makes one wait for the other.
 */
export class KeyOrder implements ReadyJobs {
  readonly #jobs: JobTable;
  readonly #lines = new Map<number, Line>();
  /** For each priority, ordered by offset. */
  readonly #heads = Array.from({ length: PRIORITY_MAX + 1 }, () => new DueQueue<JobRun>());

  constructor(jobs: JobTable) {
    this.#jobs = jobs;
    for (const run of jobs.runs(["waiting", "locked", "retrying"])) this.#onChange(undefined, run);
    jobs.observer = (before, after) => this.#onChange(before, after);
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
    const [from, to] = [placeOf(before), placeOf(after)];
    const run = after ?? before;
    if (run === undefined || (from === undefined && to === undefined)) return;
    const line = this.#lines.get(run.keyHash) ?? {
      holder: undefined,
      waiting: [],
      head: undefined,
    };
    const at = insertionPoint(line.waiting, run.offset);
    if (from === "holder") line.holder = undefined;
    if (from === "waiting") line.waiting.splice(at, run.count);
    if (to === "holder") line.holder = run.offset;
    if (to === "waiting") insertOffsets(line.waiting, at, run);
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

function placeOf(run: JobRun | undefined): "holder" | "waiting" | undefined {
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
function insertOffsets(offsets: number[], at: number, { offset, count }: JobRun): void {
  for (let done = 0; done < count; done += SPLICED_MAX) {
    const length = Math.min(SPLICED_MAX, count - done);
    offsets.splice(at + done, 0, ...Array.from({ length }, (_, next) => offset + done + next));
  }
}
