import { present } from "@stratalog/base";
import { PRIORITY_MAX } from "@stratalog/record-batch";
import type { JobRange } from "./job.ts";
import { endOf, type JobRun, joined, type RunState, sliceOf } from "./job-run.ts";
import { RunBlock, stateMask } from "./run-block.ts";

const BLOCK_ROWS_MAX = 256;
const WAITING = stateMask(["waiting"]);
/**
 * Jobs that arrive within this time of each other share an entry. The time grows with the number of
 * entries, so that a long backlog needs few of them.
 */
const JOIN_MS = 1_000;
const JOIN_MS_PER_ENTRY = 10;

/** Called after each change. `before` is undefined for new jobs, and `after` for removed ones. */
type RunObserver = (before: JobRun | undefined, after: JobRun | undefined) => void;

/**
 * The jobs of a queue that are not done, as runs in the order of their offsets.
 *
 * Invariants: no block is empty. The runs depend on the changes alone; how they are spread over
 * blocks may differ between replicas.
 */
export class JobTable {
  readonly #observers: RunObserver[] = [];
  #blocks: RunBlock[];
  #nextBlockId: number;
  #entryCount = 0;
  #wideRowCount = 0;
  #counts = {
    waiting: 0,
    delayed: 0,
    locked: 0,
    retrying: 0,
    dead: 0,
    folded: 0,
    yielded: 0,
    resting: 0,
  };
  /** For each priority, an offset below which no job is waiting. Searches advance it. */
  #waitingFrom = Array.from({ length: PRIORITY_MAX + 1 }, () => Infinity);

  constructor(blocks: readonly RunBlock[] = []) {
    this.#blocks = blocks.toSorted((a, b) => a.endAt(0) - b.endAt(0));
    this.#nextBlockId = blocks.reduce((next, { id }) => Math.max(next, id + 1), 0);
    for (const block of blocks) {
      this.#entryCount += block.length;
      this.#wideRowCount += block.wideRowCount;
      for (let row = 0; row < block.length; row++) this.#count(undefined, block.runAt(row));
    }
  }

  get blocks(): readonly RunBlock[] {
    return this.#blocks;
  }

  get entryCount(): number {
    return this.#entryCount;
  }

  /** The table's size in plain entries. A wide row is a third larger than a plain one. */
  get weight(): number {
    return this.#entryCount + Math.ceil(this.#wideRowCount / 3);
  }

  get counts(): Readonly<Record<RunState, number>> {
    return this.#counts;
  }

  /** When the oldest waiting job began to wait, or Infinity if none is waiting. */
  get oldestWaitingMs(): number {
    return this.#blocks.reduce(
      (ms, { summary }) => Math.min(ms, summary.oldestWaitingMs),
      Infinity,
    );
  }

  /** When the next delayed or retrying job is due, or Infinity if there is none. */
  get earliestDueMs(): number {
    const { delayed, retrying, folded, resting } = this.#counts;
    if (delayed + retrying + folded + resting === 0) return Infinity;
    return this.#blocks.reduce((ms, { summary }) => Math.min(ms, summary.earliestDueMs), Infinity);
  }

  /** Like `oldestWaitingMs`, but without the jobs of some keys. It may read every row. */
  oldestWaitingMsExcept(keyHashes: ReadonlySet<number>): number {
    const mask = stateMask(["waiting", "yielded"]);
    let oldestMs = Infinity;
    for (const block of this.#blocks) {
      if (block.summary.oldestWaitingMs >= oldestMs) continue;
      for (let row = block.find(0, mask); row !== undefined; row = block.find(row + 1, mask)) {
        if (!keyHashes.has(block.keyHashAt(row))) oldestMs = Math.min(oldestMs, block.stampAt(row));
      }
    }
    return oldestMs;
  }

  observe(observer: RunObserver): void {
    this.#observers.push(observer);
  }

  /** Replaces this table's content with a copy-on-write copy of another table. */
  copyFrom(other: JobTable): void {
    this.#blocks = other.#blocks.map((block) => block.clone());
    this.#nextBlockId = other.#nextBlockId;
    this.#entryCount = other.#entryCount;
    this.#wideRowCount = other.#wideRowCount;
    this.#counts = { ...other.#counts };
    this.#waitingFrom = [...other.#waitingFrom];
  }

  /** The first run that ends above an offset. */
  runAfter(offset: number): JobRun | undefined {
    const block = this.#blocks[this.#blockAfter(offset)];
    return block?.runAt(block.rowAfter(offset));
  }

  /** The run that has the job; undefined when the job is done. */
  runOf(offset: number): JobRun | undefined {
    const run = this.runAfter(offset);
    return run !== undefined && run.offset <= offset ? run : undefined;
  }

  /** Yields the runs in the given states, cut to [from, end). Do not change the table meanwhile. */
  *runs(states: readonly RunState[], from = 0, end = Infinity): Generator<JobRun> {
    // A run that spans an empty range would be cut to no jobs.
    if (from >= end) return;
    const mask = stateMask(states);
    for (let at = this.#blockAfter(from); at < this.#blocks.length; at++) {
      const block = this.#blockAt(at);
      let row = (block.summary.states & mask) === 0 ? undefined : block.rowAfter(from);
      while (row !== undefined && (row = block.find(row, mask)) !== undefined) {
        const run = block.runAt(row++);
        if (run.offset >= end) return;
        yield sliceOf(run, from, end);
      }
      if (block.endAt(block.length - 1) >= end) return;
    }
  }

  /** Yields the due runs in the given states, by offset. Do not change the table meanwhile. */
  *dueRuns(states: readonly RunState[], nowMs: number): Generator<JobRun> {
    const mask = stateMask(states);
    for (const block of this.#blocks) {
      if (block.summary.earliestDueMs > nowMs) continue;
      for (let row = block.find(0, mask); row !== undefined; row = block.find(row + 1, mask)) {
        if (block.stampAt(row) <= nowMs) yield block.runAt(row);
      }
    }
  }

  /** Moves the ends of all backoffs. No job changes its state, so no observer is called. */
  shiftBackoffs(shiftMs: number): void {
    if (shiftMs !== 0) for (const block of this.#blocks) block.shiftBackoffs(shiftMs);
  }

  /** The first waiting jobs of a priority at or above an offset. */
  firstWaiting(priority: number, from: number): JobRun | undefined {
    const known = this.#waitingFrom[priority] ?? Infinity;
    if (known === Infinity) return undefined;
    const found = this.#findWaiting(priority, Math.max(from, known));
    if (from <= known) this.#waitingFrom[priority] = found?.offset ?? Infinity;
    return found;
  }

  /** Adds new jobs. Their offsets must be higher than all others in the table. */
  append(run: JobRun): void {
    const block = this.#blocks.at(-1);
    const toleranceMs = JOIN_MS + JOIN_MS_PER_ENTRY * this.#entryCount;
    const both = block && joined(block.runAt(block.length - 1), run, toleranceMs);
    if (block !== undefined && both !== undefined) {
      this.#splice(block, block.length - 1, 1, [both]);
    } else {
      const hasRoom = block !== undefined && block.length < BLOCK_ROWS_MAX;
      const last = hasRoom ? block : this.#insertBlock(this.#blocks.length);
      this.#splice(last, last.length, 0, [run]);
    }
    this.#count(undefined, run);
  }

  /** Replaces each run within a range by the result of `change`; undefined removes it. */
  update(range: JobRange, change: (run: JobRun) => JobRun | undefined): void {
    const end = endOf(range);
    for (let from = range.offset; from < end;) {
      const at = this.#blockAfter(from);
      const block = this.#blocks[at];
      if (block === undefined) return;
      const row = block.rowAfter(from);
      const whole = block.runAt(row);
      if (whole.offset >= end) return;
      const before = sliceOf(whole, from, end);
      const after = change(before);
      from = endOf(before);
      if (after === before) continue;
      const pieces = whole.offset < before.offset ? [sliceOf(whole, 0, before.offset)] : [];
      if (after !== undefined) pieces.push(after);
      if (from < endOf(whole)) pieces.push(sliceOf(whole, from, Infinity));
      this.#splice(block, row, 1, pieces);
      this.#balance(at);
      this.#count(before, after);
    }
  }

  #splice(block: RunBlock, row: number, removedCount: number, runs: readonly JobRun[]): void {
    this.#wideRowCount -= block.wideRowCount;
    block.splice(row, removedCount, runs);
    this.#wideRowCount += block.wideRowCount;
    this.#entryCount += runs.length - removedCount;
  }

  #findWaiting(priority: number, from: number): JobRun | undefined {
    const first = this.#blockAfter(from);
    for (let at = first; at < this.#blocks.length; at++) {
      const block = this.#blockAt(at);
      // The first block has usually just changed, and searching it is cheaper than summarising it.
      if (at > first && (block.summary.waitingPriorities & (1 << priority)) === 0) continue;
      const row = block.find(block.rowAfter(from), WAITING, priority);
      if (row !== undefined) return sliceOf(block.runAt(row), from, Infinity);
    }
    return undefined;
  }

  #count(before: JobRun | undefined, after: JobRun | undefined): void {
    if (before !== undefined) this.#counts[before.state] -= before.count;
    if (after !== undefined) this.#counts[after.state] += after.count;
    if (after?.state === "waiting") {
      const known = this.#waitingFrom[after.priority] ?? Infinity;
      this.#waitingFrom[after.priority] = Math.min(known, after.offset);
    }
    for (const observer of this.#observers) observer(before, after);
  }

  /** Splits a block that is too long, and joins a short one with its neighbour. */
  #balance(at: number): void {
    const block = this.#blockAt(at);
    if (block.length > BLOCK_ROWS_MAX) {
      block.moveTo(this.#insertBlock(at + 1), BLOCK_ROWS_MAX / 2);
      return;
    }
    const previous = this.#blocks[at - 1];
    if (previous !== undefined && previous.length + block.length <= BLOCK_ROWS_MAX / 2) {
      this.#wideRowCount -= previous.wideRowCount + block.wideRowCount;
      block.moveTo(previous, 0);
      this.#wideRowCount += previous.wideRowCount;
    }
    if (block.length === 0) this.#blocks.splice(at, 1);
  }

  #insertBlock(at: number): RunBlock {
    const block = new RunBlock(this.#nextBlockId++);
    this.#blocks.splice(at, 0, block);
    return block;
  }

  /** Returns the index of the first block that ends above `offset`. */
  #blockAfter(offset: number): number {
    let [low, high] = [0, this.#blocks.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      const block = this.#blockAt(middle);
      if (block.endAt(block.length - 1) > offset) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  #blockAt(at: number): RunBlock {
    return present(this.#blocks[at], "a block of the table");
  }
}
