import { withOrigin } from "../core/public-result.ts";
import type { JobProgress } from "./core/job-progress.ts";
import type { SendResult } from "../core/send-result.ts";
import type { JobState, QueuedJob } from "./queue-types.ts";

/** The result of `queue.add`. */
export interface AddedJob extends SendResult {
  /** The partition and the offset as text, such as "0/17". Store it to find the job later. */
  readonly address: string;
}

/** Where a job is. You can pass it to `get` and `cancel`. */
export interface JobLocation {
  /** The topic of the job's queue. */
  readonly topic: string;
  /** The number of the partition, counted from 0. */
  readonly partition: number;
  /** The offset of the job's record. */
  readonly offset: bigint;
  /** The partition and the offset as text, such as "0/17". */
  readonly address: string;
  /** The ids of the cluster and the topic that the offset belongs to. JSON keeps it; `...` does not. */
  readonly origin?: string | undefined;
}

/**
 * How a job has ended. Only "done" is a success.
 *
 * - "done": a worker that held the job's lock completed it.
 * - "dead": it failed for good. Reviving the job lets it end a second time.
 * - "cancelled": it was cancelled, aborted or purged.
 * - "replaced": another job with its key took its place, in a queue with `unique: "key"`.
 * - "lost": its record was deleted before it was done.
 * - "unknown": it has ended, but the queue does not remember how.
 * - "not-found": there is no such record, or its transaction was aborted.
 */
export type JobOutcome =
  "done" | "dead" | "cancelled" | "replaced" | "lost" | "unknown" | "not-found";

/** The result of `queue.wait`. */
export interface EndedJob extends JobLocation {
  /** How the job has ended. */
  readonly outcome: JobOutcome;
  /** The last error of a dead job, until the job is removed. */
  readonly error: QueuedJob["error"];
}

/** A job that is still in its queue, as `get` returns it. */
export interface UnfinishedJob<Key = Uint8Array, Value = Uint8Array, Null extends null = null>
  extends JobLocation,
    Pick<
      QueuedJob<Key, Value, Null>,
      "priority" | "failedCount" | "timeMs" | "error" | "lock" | "behindOffset"
    > {
  /** The job's current state. A running job is "locked". */
  readonly state: JobState;
  /** Only a dead job has an outcome while it is in the queue. */
  readonly outcome?: "dead" | undefined;
  /** How many attempts the job has used, including the one that is running. */
  readonly attempts: number;
  /** How many attempts the job gets: its own limit, or else the queue's. */
  readonly maxAttempts: number;
  /** For a delayed or retrying job, when it becomes due, in milliseconds since 1970. */
  readonly dueMs: number | undefined;
  /** What the running attempt last passed to `job.progress`. */
  readonly progress: JobProgress | undefined;
  /** True if the job was cancelled with `abort`, and its handler has not returned yet. */
  readonly isAborted: boolean;
  /** The job's record. It is undefined with `records: false`, or if you may not read it. */
  readonly record: QueuedJob<Key, Value, Null>["record"];
}

/** A job that has left its queue: it was done, cancelled, purged, replaced or deleted. */
export interface FinishedJob extends JobLocation {
  /** A finished job has not necessarily succeeded: see `outcome`. */
  readonly state: "finished";
  /** How the job has ended. */
  readonly outcome?: JobOutcome | undefined;
}

/**
 * The result of `queue.get`. You can read any field without checking `state` first. Those that a
 * finished job lacks are undefined.
 */
export type JobStatus<Key = Uint8Array, Value = Uint8Array, Null extends null = null> =
  | UnfinishedJob<Key, Value, Null>
  | (FinishedJob & { readonly [Name in Exclude<keyof UnfinishedJob, keyof FinishedJob>]?: never });

/** The status of a job that a broker has described like those of `peek`. */
export function jobStatusOf<Key, Value, Null extends null>(
  job: Omit<QueuedJob<Key, Value, Null>, "state"> & { readonly state: JobState | "finished" },
  { topic, maxAttempts, outcome }: Pick<EndedJob, "topic" | "outcome"> & { maxAttempts: number },
): JobStatus<Key, Value, Null> {
  const { partition, offset, state, failedCount, timeMs } = job;
  const location = { topic, partition, offset, address: `${partition}/${offset}` };
  if (state === "finished") return withOrigin({ ...location, state, outcome }, job.origin);
  const status: UnfinishedJob<Key, Value, Null> = {
    ...location,
    state,
    ...(outcome === "dead" && { outcome }),
    attempts: failedCount + (state === "locked" ? 1 : 0),
    maxAttempts,
    failedCount,
    progress: job.progress,
    isAborted: job.isAborted ?? false,
    error: job.error,
    dueMs: state === "delayed" || state === "retrying" ? timeMs : undefined,
    timeMs,
    priority: job.priority,
    lock: job.lock,
    behindOffset: job.behindOffset,
    record: job.record,
  };
  return withOrigin(status, job.origin);
}
