import { assert } from "@stratalog/base";
import { PRIORITY_MAX } from "@stratalog/record-batch";
import { endOf, type JobRun } from "../job-run.ts";
import { PagedRows } from "./paged-rows.ts";

const YIELDED_LANE = PRIORITY_MAX + 1;
const LANES_PER_KEY = YIELDED_LANE + 1;
const [LANE, END, START] = [0, 1, 2];

/**
 * The offsets of each key's waiting jobs, as ranges. A key has a lane for each priority, and one
 * for its yielded jobs. Each run of the table lies within one range.
 */
export class JobLanes {
  readonly #ranges = new PagedRows(3);

  add(run: JobRun): void {
    const [ranges, lane] = [this.#ranges, laneOf(run)];
    if (this.#seek(lane, run.offset) && ranges.get(END) === run.offset) ranges.set(END, endOf(run));
    else ranges.insert([lane, endOf(run), run.offset]);
  }

  /** The jobs must be a run of the table, or a part of one. */
  remove(run: JobRun): void {
    const [ranges, lane] = [this.#ranges, laneOf(run)];
    assert(this.#seek(lane, endOf(run)), "a waiting job is in its lane");
    const start = ranges.get(START);
    if (ranges.get(END) === endOf(run)) ranges.remove();
    else ranges.set(START, endOf(run));
    if (start < run.offset) ranges.insert([lane, run.offset, start]);
  }

  /** The offset of the key's first job of each priority that has one, the most urgent last. */
  heads(keyHash: number): readonly number[] {
    const [ranges, first] = [this.#ranges, keyHash * LANES_PER_KEY];
    const offsets: number[] = [];
    for (let lane = first; ranges.seek(lane, 0); lane = ranges.get(LANE) + 1) {
      if (ranges.get(LANE) >= first + YIELDED_LANE) break;
      offsets.push(ranges.get(START));
    }
    return offsets;
  }

  /** The key's first yielded job from an offset on, or else its very first. */
  nextYielded(keyHash: number, from: number): number | undefined {
    const lane = keyHash * LANES_PER_KEY + YIELDED_LANE;
    if (this.#seek(lane, from + 1)) return Math.max(from, this.#ranges.get(START));
    return from > 0 ? this.nextYielded(keyHash, 0) : undefined;
  }

  #seek(lane: number, end: number): boolean {
    return this.#ranges.seek(lane, end) && this.#ranges.get(LANE) === lane;
  }
}

function laneOf({ keyHash, state, priority }: JobRun): number {
  return keyHash * LANES_PER_KEY + (state === "yielded" ? YIELDED_LANE : priority);
}
