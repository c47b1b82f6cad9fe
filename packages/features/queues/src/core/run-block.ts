import { present } from "@stratalog/base";
import { DUE_MS_MAX } from "@stratalog/record-batch";
import type { JobRetry } from "./job.ts";
import { decodeRetry, encodeRetry } from "./job-retry.ts";
import { BACKOFF_STATES, type JobRun, RUN_STATES } from "./job-run.ts";

// The byte positions of a row's fields, which are little-endian. Offset and stamp have 48 bits.
const OFFSET = 0;
const COUNT = 6;
const STAMP = 8;
const KEY_HASH = 14;
/** The suspicion in the upper two bits, the count in the lower 14. */
const FAILED_COUNT = 18;
const FAILED_COUNT_BITS = 14;
/** `isSuperseded` in the top bit, the state in the next three, the priority in the lower four. */
const KIND = 20;
const SUPERSEDED_BIT = 0x80;
const CODE_NUMBER = 21;
const ROW_BYTES = 22;
// A wide row adds the job's own retry settings. The backoff has 40 bits.
const OWN_ATTEMPTS = 22;
const OWN_BACKOFF = 24;
const WIDE_ROW_BYTES = 29;

/** Memory is allocated with this many free rows, and given back when twice as many are free. */
const SPARE_ROWS = 16;
const WAITING = RUN_STATES.indexOf("waiting");
const YIELDED = RUN_STATES.indexOf("yielded");
const DEAD = RUN_STATES.indexOf("dead");
const TIMED = stateMask(["delayed", "retrying", "folded", "resting"]);
const BACKOFF = stateMask(BACKOFF_STATES);

/** A summary of a block's runs, which lets a search skip the block. */
export interface BlockSummary {
  /** See {@link stateMask}. */
  readonly states: number;
  /** A bit for each priority that has a waiting job. */
  readonly waitingPriorities: number;
  readonly oldestWaitingMs: number;
  readonly earliestDueMs: number;
  readonly oldestDeadMs: number;
}

/** A set of states as bits. */
export function stateMask(states: readonly JobRun["state"][]): number {
  return states.reduce((mask, state) => mask | (1 << RUN_STATES.indexOf(state)), 0);
}

/**
 * Runs in ascending order, packed into bytes. The same bytes serve as a chunk of the snapshot.
 * Clones and chunks share them, and the block copies them before its next change.
 *
 * All rows of a block become wide when it gets a run with its own retry settings, so other blocks
 * need no memory for those.
 */
export class RunBlock {
  readonly id: number;
  #length: number;
  #rowBytes: number;
  #bytes: Uint8Array;
  #view: DataView;
  #isShared = true;
  #chunk: Uint8Array | undefined;
  #summary: BlockSummary | undefined;

  constructor(id: number, chunk: Uint8Array = new Uint8Array(0), isWide = false) {
    this.id = id;
    this.#rowBytes = isWide ? WIDE_ROW_BYTES : ROW_BYTES;
    this.#length = chunk.length / this.#rowBytes;
    this.#bytes = chunk;
    this.#view = new DataView(chunk.buffer, chunk.byteOffset, chunk.length);
    this.#chunk = chunk;
  }

  get length(): number {
    return this.#length;
  }

  get isWide(): boolean {
    return this.#rowBytes === WIDE_ROW_BYTES;
  }

  get wideRowCount(): number {
    return this.isWide ? this.#length : 0;
  }

  get summary(): BlockSummary {
    return (this.#summary ??= this.#summarize());
  }

  /** The rows as bytes: the same array until they change. */
  get chunk(): Uint8Array {
    this.#isShared = true;
    return (this.#chunk ??= this.#bytes.subarray(0, this.#length * this.#rowBytes));
  }

  clone(): RunBlock {
    const clone = new RunBlock(this.id, this.chunk, this.isWide);
    clone.#summary = this.#summary;
    return clone;
  }

  endAt(row: number): number {
    const at = row * this.#rowBytes;
    return this.#read48(at + OFFSET) + this.#view.getUint16(at + COUNT, true);
  }

  /** The first row that ends above an offset; `length` when there is none. */
  rowAfter(offset: number): number {
    let [low, high] = [0, this.#length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.endAt(middle) > offset) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  /** The first row from `row` on that has one of the states, and the priority if one is given. */
  find(row: number, states: number, priority?: number): number | undefined {
    for (let at = row; at < this.#length; at++) {
      const kind = this.#view.getUint8(at * this.#rowBytes + KIND);
      const hasPriority = priority === undefined || (kind & 0x0f) === priority;
      if (hasPriority && (states & (1 << stateIn(kind))) !== 0) return at;
    }
    return undefined;
  }

  stampAt(row: number): number {
    return this.#read48(row * this.#rowBytes + STAMP);
  }

  keyHashAt(row: number): number {
    return this.#view.getUint32(row * this.#rowBytes + KEY_HASH, true);
  }

  runAt(row: number): JobRun {
    const view = this.#view;
    const at = row * this.#rowBytes;
    const kind = view.getUint8(at + KIND);
    const history = view.getUint16(at + FAILED_COUNT, true);
    return {
      offset: this.#read48(at + OFFSET),
      count: view.getUint16(at + COUNT, true),
      state: present(RUN_STATES[stateIn(kind)], "the state of a run"),
      priority: kind & 0x0f,
      failedCount: history & ((1 << FAILED_COUNT_BITS) - 1),
      suspicion: history >> FAILED_COUNT_BITS,
      stamp: this.#read48(at + STAMP),
      keyHash: view.getUint32(at + KEY_HASH, true),
      isSuperseded: kind >= SUPERSEDED_BIT ? true : undefined,
      codeNumber: view.getUint8(at + CODE_NUMBER),
      retry: this.isWide ? this.#readRetry(at) : undefined,
    };
  }

  /** Like `Array.prototype.splice`. */
  splice(row: number, removedCount: number, runs: readonly JobRun[]): void {
    const length = this.#length - removedCount + runs.length;
    this.#prepare(Math.max(length, this.#length));
    if (removedCount !== runs.length) {
      const rest = (row + removedCount) * this.#rowBytes;
      this.#bytes.copyWithin(
        (row + runs.length) * this.#rowBytes,
        rest,
        this.#length * this.#rowBytes,
      );
    }
    this.#length = length;
    for (const [at, run] of runs.entries()) this.#write(row + at, run);
  }

  shiftBackoffs(shiftMs: number): void {
    for (let row = this.find(0, BACKOFF); row !== undefined; row = this.find(row + 1, BACKOFF)) {
      this.#prepare(this.#length);
      const dueMs = Math.max(0, Math.min(this.stampAt(row) + shiftMs, DUE_MS_MAX));
      this.#write48(row * this.#rowBytes + STAMP, dueMs);
    }
  }

  /** Moves the rows from `row` on to the end of another block. */
  moveTo(other: RunBlock, row: number): void {
    if (other.isWide) this.#widen();
    if (this.isWide) other.#widen();
    const moved = this.#bytes.subarray(row * this.#rowBytes, this.#length * this.#rowBytes);
    const length = other.#length + this.#length - row;
    other.#prepare(length);
    other.#bytes.set(moved, other.#length * this.#rowBytes);
    other.#length = length;
    this.#length = row;
    this.#prepare(row);
  }

  /**
   * Prepares for a write: copies the bytes if they are shared, and makes room for `rowCount` rows.
   */
  #prepare(rowCount: number): void {
    this.#chunk = undefined;
    this.#summary = undefined;
    const freeRows = this.#bytes.length / this.#rowBytes - rowCount;
    if (!this.#isShared && freeRows >= 0 && freeRows <= 2 * SPARE_ROWS) return;
    const bytes = new Uint8Array((rowCount + SPARE_ROWS) * this.#rowBytes);
    bytes.set(this.#bytes.subarray(0, this.#length * this.#rowBytes));
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer);
    this.#isShared = false;
  }

  #widen(): void {
    if (this.isWide) return;
    const bytes = new Uint8Array(this.#length * WIDE_ROW_BYTES);
    for (let row = 0; row < this.#length; row++) {
      bytes.set(this.#bytes.subarray(row * ROW_BYTES, (row + 1) * ROW_BYTES), row * WIDE_ROW_BYTES);
    }
    this.#rowBytes = WIDE_ROW_BYTES;
    this.#bytes = bytes;
    this.#view = new DataView(bytes.buffer);
    this.#chunk = undefined;
  }

  #write(row: number, run: JobRun): void {
    if (run.retry !== undefined) this.#widen();
    const view = this.#view;
    const at = row * this.#rowBytes;
    this.#write48(at + OFFSET, run.offset);
    view.setUint16(at + COUNT, run.count, true);
    this.#write48(at + STAMP, run.stamp);
    view.setUint32(at + KEY_HASH, run.keyHash, true);
    view.setUint16(at + FAILED_COUNT, (run.suspicion << FAILED_COUNT_BITS) | run.failedCount, true);
    const mark = run.isSuperseded === true ? SUPERSEDED_BIT : 0;
    view.setUint8(at + KIND, mark | (RUN_STATES.indexOf(run.state) << 4) | run.priority);
    view.setUint8(at + CODE_NUMBER, run.codeNumber);
    if (this.isWide) this.#writeRetry(at, run.retry);
  }

  #readRetry(at: number): JobRetry | undefined {
    const view = this.#view;
    const backoff =
      view.getUint32(at + OWN_BACKOFF, true) + view.getUint8(at + OWN_BACKOFF + 4) * 2 ** 32;
    return decodeRetry(view.getUint16(at + OWN_ATTEMPTS, true), backoff);
  }

  #writeRetry(at: number, retry: JobRetry | undefined): void {
    const [attempts, backoff] = encodeRetry(retry);
    this.#view.setUint16(at + OWN_ATTEMPTS, attempts, true);
    this.#view.setUint32(at + OWN_BACKOFF, backoff % 2 ** 32, true);
    this.#view.setUint8(at + OWN_BACKOFF + 4, Math.floor(backoff / 2 ** 32));
  }

  #read48(at: number): number {
    return this.#view.getUint32(at, true) + this.#view.getUint16(at + 4, true) * 2 ** 32;
  }

  #write48(at: number, value: number): void {
    this.#view.setUint32(at, value % 2 ** 32, true);
    this.#view.setUint16(at + 4, Math.floor(value / 2 ** 32), true);
  }

  #summarize(): BlockSummary {
    let [states, waitingPriorities] = [0, 0];
    let [oldestWaitingMs, earliestDueMs, oldestDeadMs] = [Infinity, Infinity, Infinity];
    for (let row = 0; row < this.#length; row++) {
      const kind = this.#view.getUint8(row * this.#rowBytes + KIND);
      const state = stateIn(kind);
      states |= 1 << state;
      if (state === WAITING || state === YIELDED) {
        if (state === WAITING) waitingPriorities |= 1 << (kind & 0x0f);
        oldestWaitingMs = Math.min(oldestWaitingMs, this.stampAt(row));
      } else if ((TIMED & (1 << state)) !== 0) {
        earliestDueMs = Math.min(earliestDueMs, this.stampAt(row));
      } else if (state === DEAD) {
        oldestDeadMs = Math.min(oldestDeadMs, this.stampAt(row));
      }
    }
    return { states, waitingPriorities, oldestWaitingMs, earliestDueMs, oldestDeadMs };
  }
}

function stateIn(kind: number): number {
  return (kind & ~SUPERSEDED_BIT) >> 4;
}
