import { decodeUtf8, encodeUtf8 } from "@stratalog/base";
import type { JobFailure, JobRange } from "./job.ts";
import { endOf, type JobRun } from "./job-run.ts";
import { CODE_BYTES_MAX, CODES_MAX, MESSAGE_BYTES_MAX } from "./queue-limits.ts";
import { VarintReader, VarintWriter } from "./varints.ts";

export const LOCK_EXPIRED = "LOCK_EXPIRED";
export const INVALID_HEADER = "INVALID_HEADER";
export const UNREADABLE = "UNREADABLE";
const OWN_CODES = [LOCK_EXPIRED, INVALID_HEADER, UNREADABLE];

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
    const isNew = failure.code !== "" && !this.#codes.includes(failure.code);
    if (isNew && this.#codes.length < CODES_MAX) this.#codes.push(failure.code);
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

  /** Frees the list of codes. Call this only when the queue has no jobs that could refer to one. */
  forgetCodes(): void {
    if (this.#codes.length === OWN_CODES.length) return;
    this.#codes = [...OWN_CODES];
    this.#chunk = undefined;
  }
}
