import { assert } from "@stratalog/base";
import { PRIORITY_MAX } from "@stratalog/record-batch";
import { endOf, type JobRun } from "../job-run.ts";
import { PagedRows } from "./paged-rows.ts";

const YIELDED_BACKLOG = PRIORITY_MAX + 1;
const BACKLOGS_PER_KEY = YIELDED_BACKLOG + 1;
const [BACKLOG, END, START] = [0, 1, 2];

/**
 * The offsets of each key's waiting jobs, as ranges. A key has a backlog for each priority, and one
 * for its yielded jobs. Each run of the table lies within one range.
 */
export class KeyBacklogs {
  readonly #ranges = new PagedRows(3);

  add(run: JobRun): void {
    const ranges = this.#ranges;
    const backlog = backlogOf(run);
    if (this.#seek(backlog, run.offset) && ranges.get(END) === run.offset)
      ranges.set(END, endOf(run));
    else ranges.insert([backlog, endOf(run), run.offset]);
  }

  /** The jobs must be a run of the table, or a part of one. */
  remove(run: JobRun): void {
    const ranges = this.#ranges;
    const backlog = backlogOf(run);
    assert(this.#seek(backlog, endOf(run)), "a waiting job is in its backlog");
    const start = ranges.get(START);
    if (ranges.get(END) === endOf(run)) ranges.remove();
    else ranges.set(START, endOf(run));
    if (start < run.offset) ranges.insert([backlog, run.offset, start]);
  }

  /** The offset of the key's first job of each priority that has one, the most urgent last. */
  heads(keyHash: number): readonly number[] {
    const ranges = this.#ranges;
    const first = keyHash * BACKLOGS_PER_KEY;
    const offsets: number[] = [];
    for (let backlog = first; ranges.seek(backlog, 0); backlog = ranges.get(BACKLOG) + 1) {
      if (ranges.get(BACKLOG) >= first + YIELDED_BACKLOG) break;
      offsets.push(ranges.get(START));
    }
    return offsets;
  }

  /** The key's first yielded job from an offset on, or else its very first. */
  nextYielded(keyHash: number, from: number): number | undefined {
    const backlog = keyHash * BACKLOGS_PER_KEY + YIELDED_BACKLOG;
    if (this.#seek(backlog, from + 1)) return Math.max(from, this.#ranges.get(START));
    return from > 0 ? this.nextYielded(keyHash, 0) : undefined;
  }

  #seek(backlog: number, end: number): boolean {
    return this.#ranges.seek(backlog, end) && this.#ranges.get(BACKLOG) === backlog;
  }
}

function backlogOf({ keyHash, state, priority }: JobRun): number {
  return keyHash * BACKLOGS_PER_KEY + (state === "yielded" ? YIELDED_BACKLOG : priority);
}
