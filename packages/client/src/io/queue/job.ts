import type { Logger } from "@stratalog/base";
import type { RecordCursor } from "@stratalog/record-batch";
import { ConsumedRecord, type RecordOrigin } from "../../core/consumed-record.ts";
import { jobErrorOf } from "../../core/queue/job-error.ts";
import { JOB_DONE, type Outcome, JOB_YIELDED } from "../../core/queue/settlement.ts";
import { checkDone, delayOf, errorOfFail } from "./settle-options.ts";

/** What a job needs of the worker that holds it. */
export interface JobHandle {
  readonly attempt: number;
  readonly priority: number;
  readonly token: number;
  readonly signal: AbortSignal;
  readonly logger: Logger;
  settleByHand(outcome: Outcome): Promise<void>;
}

/**
 * A record that this worker has locked. The first of `done`, `retry`, `fail` and `release` counts.
 * Each resolves when a majority of the replicas has the outcome, and rejects with LOCK_LOST when
 * the job is no longer this worker's. That error has `outcomeUnknown` when the call had to be sent
 * again, and its first try may have counted.
 */
export class Job<Key = Uint8Array, Value = Uint8Array> extends ConsumedRecord<Key, Value> {
  readonly #handle: JobHandle;

  /** @internal */
  constructor(origin: RecordOrigin<Key, Value>, cursor: RecordCursor, handle: JobHandle) {
    super(origin, cursor);
    this.#handle = handle;
  }

  /** Number of this attempt, from 1. */
  get attempt(): number {
    return this.#handle.attempt;
  }

  /** 0 to 9; larger goes first. */
  get priority(): number {
    return this.#handle.priority;
  }

  /** Larger at each later attempt at this job, so a database can refuse an earlier holder. */
  get token(): number {
    return this.#handle.token;
  }

  /** Aborts when the job is no longer this worker's; its reason is a CodedError that says why. */
  get signal(): AbortSignal {
    return this.#handle.signal;
  }

  /** The job is never handed out again. */
  done(): Promise<void>;
  done(options?: unknown): Promise<void> {
    if (options !== undefined) checkDone(options, this.#handle.logger);
    return this.#handle.settleByHand(JOB_DONE);
  }

  /**
   * The attempt has failed. The job comes again after `delayMs`, by default after the queue's
   * back-off. After its last attempt it is dead.
   */
  retry(options: { readonly delayMs?: number; readonly error?: unknown } = {}): Promise<void> {
    const delayMs = delayOf("retry", options, this.#handle.logger);
    const failure = options.error === undefined ? undefined : jobErrorOf(options.error);
    return this.#handle.settleByHand({ action: "retry", delayMs, failure });
  }

  /** The job is dead at once. `error` is an Error, a string, or `{ code, message }`. */
  fail(error?: unknown): Promise<void>;
  fail(error?: unknown, options?: unknown): Promise<void> {
    const failure = jobErrorOf(errorOfFail(error, options, this.#handle.logger));
    return this.#handle.settleByHand({ action: "fail", failure });
  }

  /**
   * Gives the job back, for now or for after `delayMs`. The attempt does not count. Released jobs
   * take turns with the other waiting jobs, so they cannot hold those up.
   */
  release(options: { readonly delayMs?: number } = {}): Promise<void> {
    const delayMs = delayOf("release", options, this.#handle.logger);
    return this.#handle.settleByHand(
      delayMs === undefined ? JOB_YIELDED : { ...JOB_YIELDED, delayMs },
    );
  }
}
