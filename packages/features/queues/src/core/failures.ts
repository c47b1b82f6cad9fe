import { decodeUtf8, encodeUtf8 } from "@stratalog/base";
import type { JobFailure, JobRange } from "./job.ts";
import { endOf, type JobRun } from "./job-run.ts";
import { CODE_BYTES_MAX, CODES_MAX, MESSAGE_BYTES_MAX } from "./queue-limits.ts";
import { VarintReader, VarintWriter } from "./varints.ts";

export const LOCK_EXPIRED = "LOCK_EXPIRED";
export const INVALID_HEADER = "INVALID_HEADER";
export const UNREADABLE = "UNREADABLE";
/** The codes that come from the queue itself, and so quote no record. */
export const OWN_CODES: readonly string[] = [LOCK_EXPIRED, INVALID_HEADER, UNREADABLE];
/** Stands in the list of codes for one that was removed, so that the others keep their numbers. */
const FREE = "";

/**
 * Whether the queue itself could not read a job. A worker may report the same code, but then the
 * job has a failed attempt.
 */
export function isUnreadableJob(failure: JobFailure | undefined, failedCount: number): boolean {
  return failure?.code === UNREADABLE && failedCount === 0;
}

/** Shortens a string to at most `bytesMax` bytes of UTF-8, without splitting a character. */
export function truncateUtf8(text: string, bytesMax: number): string {
  const bytes = encodeUtf8(text.slice(0, bytesMax + 1));
  let end = Math.min(bytes.length, bytesMax);
  while (((bytes[end] ?? 0) & 0xc0) === 0x80) end--;
  return decodeUtf8(bytes.subarray(0, end));
}

/** Shortens a failure's code and message to the lengths that are stored. */
export function truncateFailure({ code, message }: JobFailure): JobFailure {
  return {
    code: truncateUtf8(code, CODE_BYTES_MAX),
    message: truncateUtf8(message, MESSAGE_BYTES_MAX),
  };
}

/**
 * The last failure of each job in a queue. A job's run always keeps the number of the failure's
 * code, but only a limited number of messages are kept.
 */
export class Failures {
  #codes = [...OWN_CODES];
  /** By offset, oldest first. */
  #byOffset = new Map<number, JobFailure>();
  #chunk: Uint8Array | undefined;

  static restore(chunk: Uint8Array): Failures {
    const reader = new VarintReader(chunk);
    const failures = new Failures();
    failures.#codes = reader.list(() => reader.text());
    failures.#byOffset = new Map(
      reader.list(() => [reader.number(), { code: reader.text(), message: reader.text() }]),
    );
    failures.#chunk = chunk;
    return failures;
  }

  get size(): number {
    return this.#byOffset.size;
  }

  /** The encoded form for a snapshot. The same array is returned until something changes. */
  get chunk(): Uint8Array {
    if (this.#chunk !== undefined) return this.#chunk;
    const writer = new VarintWriter().number(this.#codes.length);
    for (const code of this.#codes) writer.text(code);
    writer.number(this.#byOffset.size);
    for (const [offset, { code, message }] of this.#byOffset) {
      writer.number(offset).text(code).text(message);
    }
    return (this.#chunk = writer.toBytes());
  }

  clone(): Failures {
    const clone = new Failures();
    clone.#codes = [...this.#codes];
    clone.#byOffset = new Map(this.#byOffset);
    return clone;
  }

  /** The failure of one job of a run. */
  of({ codeNumber }: JobRun, offset: number): JobFailure | undefined {
    const code = this.#codes[codeNumber - 1];
    return this.#byOffset.get(offset) ?? (code === undefined ? undefined : { code, message: "" });
  }

  /** Stores the failure of a range of jobs, and returns the number of its code. */
  add(range: JobRange, failure: JobFailure): number {
    this.remove(range);
    this.#chunk = undefined;
    for (let offset = range.offset; offset < endOf(range); offset++) {
      this.#byOffset.set(offset, failure);
    }
    if (failure.code === "") return 0;
    if (!this.#codes.includes(failure.code)) {
      const free = this.#codes.indexOf(FREE);
      if (free >= 0) this.#codes[free] = failure.code;
      else if (this.#codes.length < CODES_MAX) this.#codes.push(failure.code);
    }
    return this.#codes.indexOf(failure.code) + 1;
  }

  remove(range: JobRange): void {
    for (let offset = range.offset; offset < endOf(range) && this.size > 0; offset++) {
      if (this.#byOffset.delete(offset)) this.#chunk = undefined;
    }
  }

  forgetOldest(count: number): void {
    this.#chunk = undefined;
    const size = this.size - count;
    for (const offset of this.#byOffset.keys()) {
      if (this.size <= size) return;
      this.#byOffset.delete(offset);
    }
  }

  /** Removes the workers' codes that none of a queue's runs refers to. */
  forgetUnusedCodes(runs: Iterable<JobRun>): void {
    const unused = new Set(this.#codes.filter((code) => code !== FREE).slice(OWN_CODES.length));
    for (const { codeNumber } of runs) {
      if (unused.size === 0) return;
      unused.delete(this.#codes[codeNumber - 1] ?? FREE);
    }
    if (unused.size === 0) return;
    this.#codes = this.#codes.map((code) => (unused.has(code) ? FREE : code));
    this.#chunk = undefined;
  }

  /** Frees the list of codes. Call this only when the queue has no jobs that could refer to one. */
  forgetCodes(): void {
    if (this.#codes.length === OWN_CODES.length) return;
    this.#codes = [...OWN_CODES];
    this.#chunk = undefined;
  }
}
