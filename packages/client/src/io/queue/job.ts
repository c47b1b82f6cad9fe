import { CodedError } from "@stratalog/base";
import type { RecordCursor } from "@stratalog/record-batch";
import { ConsumedRecord, type RecordOrigin } from "../../core/consumed-record.ts";
import { jobErrorOf } from "../../core/queue/job-error.ts";
import { JOB_DONE, type Outcome, JOB_RELEASED } from "../../core/queue/settlement.ts";

/** What a job needs of the worker that holds it. */
export interface JobHandle {
  readonly attempt: number;
  readonly priority: number;
  readonly token: number;
  readonly signal: AbortSignal;
  settleByHand(outcome: Outcome): Promise<void>;
}

const DELAY_MS_MAX = 366 * 86_400_000;

/**
 * A record that this worker has locked. The first of `done`, `retry`, `fail` and `release` counts.
 * Each resolves when a majority of the replicas has the outcome, and rejects with LOCK_LOST when
 * the job is no longer this worker's.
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
  done(): Promise<void> {
    return this.#handle.settleByHand(JOB_DONE);
  }

  /**
   * The attempt has failed. The job comes again after `delayMs`, by default after the queue's
   * back-off. After its last attempt it is dead.
   */
  retry(options: { readonly delayMs?: number; readonly error?: unknown } = {}): Promise<void> {
    const delayMs = delayOf("retry", options);
    const failure = options.error === undefined ? undefined : jobErrorOf(options.error);
    return this.#handle.settleByHand({ action: "retry", delayMs, failure });
  }

  /** The job is dead at once. `error` is an Error, a text, or `{ code, message }`. */
  fail(error?: unknown): Promise<void> {
    return this.#handle.settleByHand({ action: "fail", failure: jobErrorOf(error) });
  }

  /** Gives the job back, for now or for after `delayMs`. The attempt does not count. */
  release(options: { readonly delayMs?: number } = {}): Promise<void> {
    const delayMs = delayOf("release", options);
    return this.#handle.settleByHand(
      delayMs === undefined ? JOB_RELEASED : { ...JOB_RELEASED, delayMs },
    );
  }
}

/** Throws INVALID_REQUEST, also for what would lose a delay in silence, such as `retry(5000)`. */
function delayOf(call: string, options: { readonly delayMs?: number }): number | undefined {
  const isObject = typeof options === "object" && options !== null && !(options instanceof Error);
  if (!isObject || Object.keys(options).some((name) => name !== "delayMs" && name !== "error")) {
    const fields = call === "retry" ? "{ delayMs, error }" : "{ delayMs }";
    throw new CodedError("INVALID_REQUEST", `${call} takes ${fields}`);
  }
  const { delayMs } = options;
  if (delayMs === undefined) return undefined;
  if (typeof delayMs === "number" && delayMs >= 0 && delayMs <= DELAY_MS_MAX) {
    return Math.ceil(delayMs);
  }
  throw new CodedError(
    "INVALID_REQUEST",
    `${call}: delayMs is ${String(delayMs)}; it may be 0 to ${DELAY_MS_MAX} (a number)`,
  );
}
