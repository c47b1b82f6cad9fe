import { QUEUE_SETTING } from "@stratalog/base";
import type { OptionSetOf } from "../../core/options/option-check.ts";
import {
  aFunction,
  aName,
  flag,
  numberFrom,
  signal,
  wholeNumberFrom,
} from "../../core/options/option-kind.ts";
import { sameAdvice } from "../../core/options/mistakes.ts";
import type { Job } from "./job.ts";
import { SETTING_ADVICE } from "../admin/new-queue-options.ts";

/** The second argument of a job handler. */
export interface JobContext {
  /** The number of this attempt, starting at 1. */
  readonly attempt: number;
  /**
   * A fencing token. It increases with each attempt at this job, so a database can reject writes
   * from a worker that has lost the job.
   */
  readonly token: number;
  /**
   * Aborts when the handler should stop. The reason has the code LOCK_LOST, CLOSED, or ABORTED
   * after `timeoutMs` or a cancellation. A cancellation has `details.subcode` "job-cancelled".
   */
  readonly signal: AbortSignal;
}

/** Processes one job. The job is done when the function returns, or its promise resolves. */
export type JobHandler<Key, Value, Null extends null = null, Result = unknown> = (
  job: Job<Key, Value, Null, Result>,
  context: JobContext,
) => Result | void | PromiseLike<Result | void>;

/** The third argument of `onError`. */
export interface JobErrorContext {
  /** True if the job is now dead, because this was its last attempt or the error is permanent. */
  readonly isLast: boolean;
}

/** Gets a failed attempt. `error` is what the handler threw, so it need not be an Error. */
export type JobErrorHandler<Key, Value, Null extends null = null> = (
  error: unknown,
  job: Job<Key, Value, Null>,
  context: JobErrorContext,
) => unknown;

/** Options of `queue.jobs`. */
export interface JobsOptions {
  /**
   * How long one attempt may take, in milliseconds. After that, the job's signal aborts, the
   * attempt fails with HANDLER_TIMED_OUT, and the worker takes another job. Default: no limit.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * How long jobs stay locked if this worker dies, in milliseconds. A running worker renews its
   * locks automatically. Default: the queue's `lockMs`.
   */
  readonly lockMs?: number | undefined;
  /** The worker's name, shown in lists of jobs. Default: the client id with a random suffix. */
  readonly name?: string | undefined;
  /** Aborting this signal closes the worker. A loop over jobs ends with ABORTED. */
  readonly signal?: AbortSignal | undefined;
}

/** Options of `queue.work`. */
export interface WorkOptions<
  Key = Uint8Array,
  Value = Uint8Array,
  Null extends null = null,
  Result = unknown,
> extends JobsOptions {
  /**
   * Called for each job. The job is done when the handler returns, and the attempt fails when it
   * throws. An error with `retriable: false` makes the job dead immediately. A call to `job.retry`,
   * `job.fail` or `job.release` overrides the handler's outcome. A queue with `keepResultsMs` stores
   * what the handler returns.
   */
  readonly handler: JobHandler<Key, Value, Null, Result>;
  /**
   * Called once for each failed attempt of this worker: a throw, a timeout, `job.retry`, `job.fail`
   * or a lost lock. It cannot change the job's outcome, and the next job does not wait for it. If it
   * throws, that is logged. Default: failures are only logged.
   */
  readonly onError?: JobErrorHandler<Key, Value, Null> | undefined;
  /**
   * How many jobs are processed at a time. It does not depend on the number of partitions. Default:
   * 1.
   */
  readonly concurrency?: number | undefined;
  /**
   * How long running handlers get to finish when the worker closes, in milliseconds. After that,
   * their signals abort and their jobs return to the queue, or become dead with `attempts: 1`.
   * Default: 25,000, or what the `timeoutMs` of `close` allows.
   */
  readonly drainTimeoutMs?: number | undefined;
}

/** Timers take no more. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1;

/** The range of a lock's time. */
const LOCK_MS = wholeNumberFrom(QUEUE_SETTING.lockMs.range.min, QUEUE_SETTING.lockMs.range.max);

const MISTAKES = {
  ...SETTING_ADVICE,
  ...sameAdvice(
    ["attempts", "backoffMs"],
    "pass it to createQueue or alterQueue, or to add for one job",
  ),
  from: "it is a setting of the queue: pass it to createQueue",
  deadLetter: "dead jobs stay in the queue; see peek and revive",
};

const CONCURRENCY = wholeNumberFrom(1, 10_000);

/** The rule for an assignment to `worker.concurrency`. */
export const CONCURRENCY_CHANGE: OptionSetOf<{ readonly concurrency: number }> = {
  owner: "worker",
  code: "INVALID_CONFIG",
  // The usual conversion reads an empty string as "left out", and there is no default to go back to.
  rules: { concurrency: { kind: { ...CONCURRENCY, convert: Number }, isRequired: true } },
};

/** The rules of the options of `worker.pause`. */
export const WORKER_PAUSE_OPTIONS: OptionSetOf<{ readonly wait?: boolean }> = {
  owner: "pause",
  code: "INVALID_CONFIG",
  rules: { wait: { kind: flag } },
  mistakes: { doNotWaitActive: "pass wait: false" },
};

/** The rules of a loop's options. */
export const JOBS_OPTIONS: OptionSetOf<JobsOptions> = {
  owner: "jobs",
  code: "INVALID_CONFIG",
  rules: {
    timeoutMs: { kind: numberFrom(1, TIMEOUT_MS_MAX) },
    lockMs: { kind: LOCK_MS },
    name: { kind: aName },
    signal: { kind: signal },
  },
  mistakes: { ...MISTAKES, onError: "catch errors inside the loop, or pass onError to work" },
};

/** The rules of a worker's options. */
export const WORK_OPTIONS: OptionSetOf<WorkOptions> = {
  owner: "work",
  code: "INVALID_CONFIG",
  rules: {
    handler: { kind: aFunction, isRequired: true },
    onError: { kind: aFunction },
    concurrency: { kind: CONCURRENCY },
    drainTimeoutMs: { kind: numberFrom(0, 1_800_000) },
    ...JOBS_OPTIONS.rules,
  },
  mistakes: MISTAKES,
};
