import { parseDueMs, SCHEDULE_AT_HEADER, SCHEDULE_NAME_HEADER } from "@stratalog/record-batch";
import {
  ConsumedRecord,
  type RecordFields,
  type RecordOrigin,
} from "../../core/consumed-record.ts";
import { jobErrorOf } from "../core/job-error.ts";
import type { JobProgress } from "../core/job-progress.ts";
import { type Outcome, JOB_YIELDED } from "../core/settlement.ts";
import { delayOf, errorOfFail, holdsQueue, resultOfDone } from "./settle-options.ts";

/** What a job needs of the worker that holds it. */
export interface JobHandle {
  readonly attempt: number;
  readonly priority: number;
  readonly token: number;
  readonly signal: AbortSignal;
  doneWith(returned: unknown): Outcome;
  settleByHand(outcome: Outcome): Promise<void>;
  setProgress(progress: unknown): Promise<void>;
  releaseAndHold(outcome: Outcome): Promise<void>;
}

/**
 * A job that this worker has locked. Settle it with `done`, `retry`, `fail` or `release`. Only the
 * first of these calls counts.
 *
 * Each of them resolves when a majority of the replicas has stored the outcome, and rejects with
 * LOCK_LOST if the worker no longer holds the job. That error has `outcomeUnknown` set if the
 * request had to be resent, because the first request may have succeeded.
 */
export class Job<
  Key = Uint8Array,
  Value = Uint8Array,
  Null extends null = null,
  Result = unknown,
> extends ConsumedRecord<Key, Value, Null> {
  readonly #handle: JobHandle;
  readonly #origin: string | undefined;

  /** @internal */
  constructor(origin: RecordOrigin<Key, Value>, cursor: RecordFields, handle: JobHandle) {
    super(origin, cursor);
    this.#handle = handle;
    this.#origin = origin.jobOrigin;
  }

  /** The job's partition and offset as text, such as "0/17". `get` and `cancel` accept it. */
  get address(): string {
    return `${this.partition}/${this.offset}`;
  }

  /** The ids of the cluster and the topic that the job's address belongs to. */
  get origin(): string | undefined {
    return this.#origin;
  }

  /** An application may put its own `origin` on a job, as on any object. */
  set origin(value: string | undefined) {
    const field = { value, enumerable: true, writable: true, configurable: true };
    Object.defineProperty(this, "origin", field);
  }

  /** Returns the record's JSON with the job's address and origin. `get` and `cancel` accept it. */
  override toJSON(): object {
    return { ...super.toJSON(), address: this.address, origin: this.#origin };
  }

  /** The number of this attempt, starting at 1. */
  get attempt(): number {
    return this.#handle.attempt;
  }

  /** The job's priority, from 0 to 9. Jobs with a higher priority run first. */
  get priority(): number {
    return this.#handle.priority;
  }

  /**
   * A fencing token. It increases with each attempt at this job, so a database can reject writes
   * from a worker that has lost the job.
   */
  get token(): number {
    return this.#handle.token;
  }

  /** The name of the schedule that added this job, or undefined for any other job. */
  get scheduleName(): string | undefined {
    return this.header(SCHEDULE_NAME_HEADER);
  }

  /**
   * The time that a schedule added this job for, or undefined for any other job. It stays the same
   * when the job starts late or is retried.
   */
  get scheduledAt(): Date | undefined {
    const header = this.headers.findLast(({ key }) => key === SCHEDULE_AT_HEADER);
    const timeMs = header && parseDueMs(header.value);
    return timeMs === undefined ? undefined : new Date(timeMs);
  }

  /**
   * Aborts when this worker no longer holds the job, or the job is cancelled with `abort`. Its
   * reason is a CodedError that says why.
   */
  get signal(): AbortSignal {
    return this.#handle.signal;
  }

  /**
   * Reports how far this attempt has got, for `get` and `peek`. Pass a finite number, or a JSON
   * value of up to 1,024 bytes; anything else is dropped with a warning. The worker sends the
   * newest value in the background, up to ten times a second, so you can call this in a tight loop.
   *
   * A handler that computes should await the call between its steps, which lets the worker renew
   * its locks. Other handlers can ignore the result, because it never rejects.
   */
  progress(progress: JobProgress): PromiseLike<void> {
    return this.#handle.setProgress(progress);
  }

  /** Marks the job as done, and stores its result if the queue has `keepResultsMs`. */
  done(options: { readonly result: Result }): Promise<void>;
  /** Marks the job as done, so that it is never delivered again. */
  done(): Promise<void>;
  done(options?: unknown): Promise<void> {
    const handle = this.#handle;
    const result = options === undefined ? undefined : resultOfDone(options);
    return handle.settleByHand(handle.doneWith(result));
  }

  /**
   * Marks this attempt as failed. The job runs again after `delayMs`, or by default after its
   * back-off. If this was its last attempt, the job becomes dead.
   */
  retry(options: { readonly delayMs?: number; readonly error?: unknown } = {}): Promise<void> {
    const delayMs = delayOf("retry", options);
    const failure = options.error === undefined ? undefined : jobErrorOf(options.error);
    return this.#handle.settleByHand({ action: "retry", delayMs, failure, error: options.error });
  }

  /**
   * Makes the job dead immediately, without further attempts. `error` can be an Error, a string, or
   * `{ code, message }`.
   */
  fail(error?: unknown): Promise<void>;
  fail(error?: unknown, options?: unknown): Promise<void> {
    const given = errorOfFail(error, options);
    return this.#handle.settleByHand({ action: "fail", failure: jobErrorOf(given), error: given });
  }

  /**
   * Returns the job to the queue without using up an attempt, optionally with a delay. Released
   * jobs take turns with other waiting jobs, so they cannot starve them.
   *
   * With `holdQueue`, the whole queue delivers no job for `delayMs`, for example after an HTTP 429.
   * That needs a queue with one partition. Otherwise only this job is delayed,
   * and the call rejects with INVALID_REQUEST.
   */
  release(
    options: { readonly delayMs?: number; readonly holdQueue?: boolean } = {},
  ): Promise<void> {
    const delayMs = delayOf("release", options);
    if (holdsQueue(options.holdQueue, delayMs)) {
      return this.#handle.releaseAndHold({ ...JOB_YIELDED, delayMs, holdsQueue: true });
    }
    return this.#handle.settleByHand(
      delayMs === undefined ? JOB_YIELDED : { ...JOB_YIELDED, delayMs },
    );
  }
}
