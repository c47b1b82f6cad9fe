import type { CodedError } from "@stratalog/base";
import type { Origin } from "../../core/origin.ts";

/** Where the records of one batch were stored. */
export interface StoredIn {
  readonly partition: number;
  readonly origin: Origin | undefined;
}

/** Gets the outcome of each record that it was added with. */
export interface RecordWaiter {
  /** A 32-bit integer. It is read whenever a record is added, and given back with its outcome. */
  readonly tag?: number;
  /** It stands for several records, some of which have no waiter. */
  readonly isPartial?: boolean;
  /** `isDuplicate`: the record's message id was known, and the place is that of the first. */
  onStored(where: StoredIn, offset: number, tag: number, isDuplicate?: boolean): void;
  onFailed(error: CodedError, tag: number): void;
}

/** Consecutive records with the same waiter. They end before the record with the index `end`. */
interface Run {
  readonly waiter: RecordWaiter | undefined;
  end: number;
}

/** V8 keeps a typed array of up to 64 bytes inside the heap, where it is cheap to make. */
const FIRST_TAG_COUNT = 16;
const GROWTH_FACTOR = 4;

/**
 * The waiters of a batch's records. It holds no reference per record, because each collection of
 * young objects would visit those.
 */
export class BatchWaiters {
  readonly #runs: Run[] = [];
  #lastRun: Run | undefined;
  #tags = new Int32Array(FIRST_TAG_COUNT);

  /** Whether each record has a waiter. */
  get isComplete(): boolean {
    return this.#runs.every(({ waiter }) => waiter !== undefined && waiter.isPartial !== true);
  }

  /** Adds the waiter of the batch's next record; undefined for a record that has none. */
  add(waiter: RecordWaiter | undefined, tag: number): void {
    let run = this.#lastRun;
    if (run === undefined || run.waiter !== waiter) {
      run = { waiter, end: run?.end ?? 0 };
      this.#runs.push(run);
      this.#lastRun = run;
    }
    if (run.end === this.#tags.length) {
      const tags = new Int32Array(run.end * GROWTH_FACTOR);
      tags.set(this.#tags);
      this.#tags = tags;
    }
    this.#tags[run.end++] = tag;
  }

  /** Gives each waiter the place of its record. */
  reportStored(where: StoredIn, baseOffset: number): void {
    const tags = this.#tags;
    let at = 0;
    for (const { waiter, end } of this.#runs) {
      if (waiter === undefined) at = end;
      else for (; at < end; at++) waiter.onStored(where, baseOffset + at, tags[at] as number);
    }
  }

  /** Gives each waiter the error, once for each of its records. */
  reportFailed(error: CodedError): void {
    for (const { waiter, tag } of this) waiter?.onFailed(error, tag);
  }

  /** The waiter and the tag of each record, in order. */
  *[Symbol.iterator](): Iterator<{ waiter: RecordWaiter | undefined; tag: number }, undefined> {
    let at = 0;
    for (const { waiter, end } of this.#runs) {
      for (; at < end; at++) yield { waiter, tag: this.#tags[at] as number };
    }
  }
}
