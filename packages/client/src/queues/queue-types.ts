import type { CodedError } from "@stratalog/base";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import type { DryRunOptions } from "../core/options/dry-run.ts";
import type { JobError } from "./core/job-error.ts";
import type { JobProgress } from "./core/job-progress.ts";
import type { DeduplicationOptions } from "../admin/topic-change-types.ts";

/**
 * Identifies a queue. You only need `topic` if Kafka share groups use the same name on several
 * topics.
 */
export type QueueName = string | { readonly name: string; readonly topic?: string | undefined };

/** The settings of a queue that can be changed. */
export interface QueueSettings {
  /** How long a job stays locked after its worker has died, in milliseconds. Default: 30,000. */
  readonly lockMs?: number | undefined;
  /** How many attempts may fail before a job becomes dead. Default: 5. */
  readonly attempts?: number | undefined;
  /**
   * The delay before the first retry, in milliseconds. It doubles with each retry, and has some
   * jitter. Default: 1,000.
   */
  readonly backoffMs?: number | undefined;
  /** The longest delay between two attempts, in milliseconds. Default: 3,600,000. */
  readonly maxBackoffMs?: number | undefined;
  /**
   * Another way to set `attempts`, `backoffMs` and `maxBackoffMs`, in the form that `consumer.run`
   * uses.
   */
  readonly retry?: QueueRetryOptions | undefined;
  /** Prevents retention from deleting records that the queue still needs. Default: true. */
  readonly holdsRecords?: boolean | undefined;
  /** Deletes records from the topic once all of its queues have finished them. Default: false. */
  readonly removeDone?: boolean | undefined;
  /**
   * Limits how fast jobs start, over all workers. Retries count too. The topic must have one
   * partition. `null` removes the limit. Default: no limit.
   */
  readonly rate?: QueueRate | null | undefined;
  /**
   * Limits how many jobs run at a time, over all workers. The topic must have one partition. `null`
   * removes the limit. Default: no limit.
   */
  readonly maxRunning?: number | null | undefined;
  /**
   * Removes a job when it has been dead for this long, in milliseconds. It also applies to jobs
   * that are already dead. `null` keeps them. Default: dead jobs stay.
   */
  readonly keepDeadMs?: number | null | undefined;
  /**
   * Stores what each handler returns, and keeps it for this long, in milliseconds. `null` turns
   * that off. Default: no results are stored.
   */
  readonly keepResultsMs?: number | null | undefined;
  /**
   * Limits how many jobs with the same key run at a time, over all workers. The queue must have
   * `fairBy: "key"`. `null` removes the limit. Default: no limit.
   */
  readonly maxRunningPerKey?: number | null | undefined;
  /**
   * Keeps a key's waiting, delayed or retrying job and drops the new one, so that a busy key is not
   * postponed for ever. The queue must have `unique: "key"`. Default: false.
   */
  readonly keepFirst?: boolean | undefined;
}

/** The rate limit of a queue. */
export interface QueueRate {
  /** How many jobs may start in any window of `perMs`. */
  readonly max: number;
  /** The length of the window, in milliseconds. */
  readonly perMs: number;
}

/** How a failed job is retried. */
export type QueueRetryOptions = Pick<QueueSettings, "attempts" | "backoffMs" | "maxBackoffMs">;

/** A queue to create. */
export interface NewQueue extends QueueSettings, DryRunOptions {
  /**
   * The name of the queue. It must be unique in the cluster, and follows the rules for topic names.
   */
  readonly name: string;
  /**
   * The topic whose records become jobs. It is created if it is missing. Default: the name of the
   * queue.
   */
  readonly topic?: string | undefined;
  /**
   * The number of partitions, if the topic is created with the queue. Default: the cluster's
   * default, or 1 with `rate` or `maxRunning`.
   */
  readonly partitions?: number | undefined;
  /**
   * The replication factor, if the topic is created with the queue. Default: the cluster's default.
   */
  readonly replicationFactor?: number | undefined;
  /**
   * With "earliest", the topic's existing records become jobs too. With "latest", only new records
   * do. A new queue needs it if the records may be jobs of a deleted queue. Default: "earliest".
   */
  readonly from?: "earliest" | "latest" | undefined;
  /**
   * With "key", jobs with the same key run one at a time, in the order in which they were added.
   * Default: "none".
   */
  readonly orderBy?: "key" | "none" | undefined;
  /**
   * With "key", a new job replaces the waiting, delayed or retrying job with the same key. The topic
   * can then get no more partitions. Default: "none".
   */
  readonly unique?: "key" | "none" | undefined;
  /**
   * With "key", the next job comes from the key with the fewest running jobs, so that one tenant's
   * backlog does not hold up the others. It excludes `orderBy` and `unique`, and the topic can then
   * get no more partitions. Default: "none".
   */
  readonly fairBy?: "key" | "none" | undefined;
  /**
   * Turns on deduplication for the queue's topic, as in `createTopic`, so that jobs can have an
   * `id`. A topic that already has it keeps its window, which must be long enough. Default: false.
   */
  readonly deduplication?: boolean | DeduplicationOptions | undefined;
  /**
   * Protects the queue's topic against deletion, as in `createTopic`, also if the queue exists,
   * unless an operator has lifted the protection. `false` does not remove one. Default: false.
   */
  readonly deletionProtection?: boolean | undefined;
  /**
   * Returns an existing queue of this name unchanged, instead of rejecting with
   * QUEUE_ALREADY_EXISTS. If the queue has never had something that this call names and that
   * decides results, the call rejects with INVALID_CONFIG. Limits and delays may differ.
   * Default: false.
   */
  readonly ifNotExists?: boolean | undefined;
}

/** A queue and its settings. */
export interface QueueSummary {
  /** The name of the queue. */
  readonly name: string;
  /** The topic whose records are the queue's jobs. */
  readonly topic: string;
  /** The number of partitions. */
  readonly partitionCount: number;
  /**
   * "created" for an ordinary queue, or "joined" if it was created when a Kafka share group joined.
   */
  readonly origin: "created" | "joined";
  /** Whether the queue started with the topic's existing records ("earliest") or without them. */
  readonly from: "earliest" | "latest";
  /** "key" if jobs with the same key run one at a time, in order. */
  readonly orderBy: "key" | "none";
  /** True while the queue delivers no jobs. */
  readonly isPaused: boolean;
  /** How long a job stays locked after its worker has died, in milliseconds. */
  readonly lockMs: number;
  /** How many attempts may fail before a job becomes dead. */
  readonly attempts: number;
  /** The delay before the first retry, in milliseconds. */
  readonly backoffMs: number;
  /** The longest delay between two attempts, in milliseconds. */
  readonly maxBackoffMs: number;
  /** True if retention keeps the records that the queue still needs. */
  readonly holdsRecords: boolean;
  /** True if the topic deletes records once all of its queues have finished them. */
  readonly removeDone: boolean;
  /** "key" if a new job replaces the waiting one with the same key. Absent otherwise. */
  readonly unique?: "key" | undefined;
  /** How fast jobs may start, over all workers. Absent without a limit. */
  readonly rate?: QueueRate | undefined;
  /** How many jobs may run at a time, over all workers. Absent without a limit. */
  readonly maxRunning?: number | undefined;
  /** How long a dead job is kept, in milliseconds. Absent if dead jobs stay. */
  readonly keepDeadMs?: number | undefined;
  /** How long a job's result is kept, in milliseconds. Absent if no results are stored. */
  readonly keepResultsMs?: number | undefined;
  /** "key" if the keys share the workers fairly. Absent otherwise. */
  readonly fairBy?: "key" | undefined;
  /** How many jobs with the same key may run at a time. Absent without a limit. */
  readonly maxRunningPerKey?: number | undefined;
  /** True if a unique queue drops a new job instead of replacing the old one. Absent otherwise. */
  readonly keepFirst?: boolean | undefined;
}

/** The result of `createQueue`. */
export interface CreatedQueue extends QueueSummary {
  /** False if the queue already existed. */
  readonly isNew: boolean;
}

/**
 * The state of an unfinished job. A "waiting" job is ready for a worker, and a "delayed" job is not
 * due yet. A "locked" job is held by a worker. A "retrying" job is waiting for its next attempt. A
 * "dead" job has failed permanently, and stays until you revive or remove it, or until the
 * queue's `keepDeadMs` has passed.
 */
export type JobState = "waiting" | "delayed" | "locked" | "retrying" | "dead";

/** The number of unfinished jobs in each state. */
export interface QueueCounts extends Readonly<Record<JobState, number>> {
  /** How long the oldest waiting job has waited, in milliseconds, or 0 if none is waiting. */
  readonly oldestMs: number;
}

/** A limit that a queue has reached. docs/reference/limits.md explains each one. */
export type QueueBound = "entries" | "look-ahead" | "locks" | "hold";

/** The state of a queue in one partition. */
export interface QueuePartition {
  /** The number of the partition, counted from 0. */
  readonly partition: number;
  /** The id of the leading broker. */
  readonly leader: number;
  /** The number of unfinished jobs in each state. */
  readonly counts: QueueCounts;
  /** Every job below this offset is done or dead. */
  readonly startOffset: bigint;
  /** Every job below this offset is done. */
  readonly doneOffset: bigint;
  /** The end offset of the partition. */
  readonly endOffset: bigint;
  /** How many jobs were lost because their records were deleted before they were done. */
  readonly lostCount: number;
  /** The limits that the queue has reached in this partition. */
  readonly bounds: readonly QueueBound[];
}

/** Why a queue delivers no job at the moment, even to an idle worker. */
export interface QueueThrottle {
  /** The setting whose limit is reached, or "held" after a release with `holdQueue`. */
  readonly reason: "rate" | "maxRunning" | "held";
  /** When the hold ends or the rate allows the next job, in milliseconds since 1970, if known. */
  readonly untilMs?: number | undefined;
}

/** The jobs of one key in a queue with `fairBy: "key"`. */
export interface BusyKey {
  /** The first 1,024 bytes of the key as UTF-8, or `null` for the jobs without a key. */
  readonly key: string | null;
  /** The same bytes undecoded, for keys that are not strings. */
  readonly keyBytes: Uint8Array | null;
  /** The partition that has these jobs. */
  readonly partition: number;
  /** The number of waiting jobs. Delayed and retrying jobs do not count. */
  readonly waiting: number;
  /** The number of jobs that workers hold. */
  readonly locked: number;
  /** Whether the key has reached `maxRunningPerKey`. */
  readonly isAtLimit: boolean;
}

/** A queue, its settings and its state. */
export interface QueueDescription extends QueueSummary {
  /** The job counts, added up over `partitions`. */
  readonly counts: QueueCounts;
  /** The limits that the queue has reached in any partition. */
  readonly bounds: readonly QueueBound[];
  /** Present while the queue is held, or while jobs wait because of `rate` or `maxRunning`. */
  readonly throttle?: QueueThrottle | undefined;
  /**
   * With `fairBy: "key"`, the 10 keys with the most waiting and locked jobs, the busiest first. The
   * list is empty for a caller without permission to read the jobs.
   */
  readonly busiestKeys?: readonly BusyKey[] | undefined;
  /** The partitions whose leader responded. */
  readonly partitions: readonly QueuePartition[];
  /** The partitions that could not be described, with the error. */
  readonly failures: readonly { readonly partition: number; readonly error: CodedError }[];
}

/** Identifies a job. You can pass the result of `add`, or a job itself. */
export interface JobPlace {
  /** The job's topic. If it is set, it must be the topic of the queue. */
  readonly topic?: string | undefined;
  /** The number of the partition, counted from 0. */
  readonly partition: number;
  /** The offset of the job's record. */
  readonly offset: bigint | number;
  /** The job's `origin`. If it is set, the topic must not have been restored or recreated since. */
  readonly origin?: unknown;
}

/** An unfinished job, as `peek` returns it. */
export interface QueuedJob<Key = Uint8Array, Value = Uint8Array, Null extends null = null> {
  /** The number of the partition, counted from 0. */
  readonly partition: number;
  /** The offset of the job's record. */
  readonly offset: bigint;
  /** The ids of the cluster and the topic that the offset belongs to. JSON keeps it; `...` does not. */
  readonly origin?: string | undefined;
  /** The job's current state. */
  readonly state: JobState;
  /** The job's priority, from 0 to 9. */
  readonly priority: number;
  /** How many attempts have failed. */
  readonly failedCount: number;
  /** The job's own limit on attempts. Absent if the queue's applies. */
  readonly maxAttempts?: number;
  /** The job's own first backoff, in milliseconds. Absent if the queue's applies. */
  readonly backoffMs?: number;
  /**
   * For a delayed or retrying job, when it becomes due. Otherwise, when it entered its state. The
   * time is in milliseconds since 1970.
   */
  readonly timeMs: number;
  /**
   * The error of the last failed attempt. Only the newest 10,000 errors of a partition keep their
   * message.
   */
  readonly error: JobError | undefined;
  /**
   * For a locked job: the worker's name, the fencing token, and the time until the lock expires.
   */
  readonly lock:
    | { readonly worker: string; readonly token: number; readonly leftMs: number }
    | undefined;
  /** In a queue that is ordered by key, the offset of the job that this one is waiting for. */
  readonly behindOffset: bigint | undefined;
  /** For a locked job, what its handler last passed to `job.progress`. */
  readonly progress?: JobProgress;
  /** True if the job was cancelled with `abort`, and its handler has not returned yet. */
  readonly isAborted?: boolean;
  /** The job's record. It is undefined with `records: false`, or if the record cannot be read. */
  readonly record: ConsumedRecord<Key, Value, Null> | undefined;
}
