import type { OptionSetOf } from "../../core/options/option-check.ts";
import {
  aFunction,
  aName,
  numberFrom,
  signal,
  wholeNumberFrom,
} from "../../core/options/option-kind.ts";
import type { Job } from "./job.ts";

/** Passed to a handler with its job. */
export interface JobContext {
  readonly attempt: number;
  /** Larger at each later attempt at this job, so a database can refuse an earlier holder. */
  readonly token: number;
  /**
   * Aborts when the job is no longer this worker's: with LOCK_LOST, with ABORTED after `timeoutMs`,
   * or with CLOSED.
   */
  readonly signal: AbortSignal;
}

/** Handles one job. */
export type JobHandler<Key, Value> = (job: Job<Key, Value>, context: JobContext) => unknown;

/** Options of `queue.jobs`. */
export interface JobsOptions {
  /**
   * Milliseconds for one attempt. Then the job's signal aborts, its slot is free, and the attempt
   * has failed with HANDLER_TIMED_OUT. Default: no limit.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * Milliseconds for which the jobs of a dead worker stay locked. A living one renews its locks.
   * Default: the queue's.
   */
  readonly lockMs?: number | undefined;
  /** Name of the worker in lists of jobs. Default: the client's id and a random suffix. */
  readonly name?: string | undefined;
  /** Closes the worker; a loop ends with ABORTED. */
  readonly signal?: AbortSignal | undefined;
}

/** Options of `queue.work`. */
export interface WorkOptions<Key = Uint8Array, Value = Uint8Array> extends JobsOptions {
  /**
   * Called for each job, which is done when the returned promise resolves. A throw is a failed
   * attempt; an error with `retriable: false` makes the job dead at once. A call of `job.retry`,
   * `job.fail` or `job.release` goes before both.
   */
  readonly handler: JobHandler<Key, Value>;
  /** Jobs handled at a time, whatever the number of partitions. Default 1. */
  readonly concurrency?: number | undefined;
  /**
   * Milliseconds that running handlers get when the worker closes; then their signals abort and
   * their jobs go back. Default 1,000.
   */
  readonly drainTimeoutMs?: number | undefined;
}

/** Timers take no more. */
const TIMEOUT_MS_MAX = 2 ** 31 - 1;

/** The range of a lock's time. */
export const LOCK_MS = wholeNumberFrom(1_000, 43_200_000);

const OF_THE_QUEUE = "it is a setting of the queue: give it to createQueue or alterQueue";
const HINTS = {
  attempts: OF_THE_QUEUE,
  backoffMs: OF_THE_QUEUE,
  maxBackoffMs: OF_THE_QUEUE,
  retry: OF_THE_QUEUE,
  removeDone: OF_THE_QUEUE,
  removeOnComplete: "give removeDone to createQueue or alterQueue",
  from: "it is a setting of the queue: give it to createQueue",
};

/** The rules of a loop's options. */
export const JOBS_OPTIONS: OptionSetOf<JobsOptions> = {
  owner: "jobs",
  code: "INVALID_CONFIG",
  refusesDryRun: true,
  hints: HINTS,
  rules: {
    timeoutMs: { kind: numberFrom(1, TIMEOUT_MS_MAX), otherWords: ["timeout"] },
    lockMs: { kind: LOCK_MS, otherWords: ["lockDuration", "visibilityTimeout", "ackWait"] },
    name: { kind: aName, otherWords: ["worker"] },
    signal: { kind: signal, otherWords: ["abortSignal"] },
  },
};

/** The rules of a worker's options, with the names that other clients use for them. */
export const WORK_OPTIONS: OptionSetOf<WorkOptions> = {
  owner: "work",
  code: "INVALID_CONFIG",
  refusesDryRun: true,
  hints: { ...HINTS, onError: "errors of the handler go to the logger of connect" },
  rules: {
    handler: { kind: aFunction, isRequired: true, otherWords: ["processor", "handleMessage"] },
    concurrency: { kind: wholeNumberFrom(1, 10_000), otherWords: ["prefetch"] },
    drainTimeoutMs: { kind: numberFrom(0, 1_800_000) },
    ...JOBS_OPTIONS.rules,
  },
  elsewhere: {
    attempts: OF_THE_QUEUE,
    backoffMs: OF_THE_QUEUE,
    orderBy: "it is a setting of the queue: give it to createQueue",
    retry: "give attempts and backoffMs to createQueue or alterQueue",
    deadLetter: "dead jobs stay in the queue; see peek and revive",
  },
};
