import type { CodedError } from "@stratalog/base";
import type { ConsumedRecord } from "../../core/consumed-record.ts";
import type { DryRunOptions } from "../../core/options/dry-run.ts";
import type { JobError } from "../../core/queue/job-error.ts";

/** A queue. `topic` is needed only for a name that Kafka's share groups use on several topics. */
export type QueueName = string | { readonly name: string; readonly topic?: string | undefined };

/** The settings of a queue that can be changed. */
export interface QueueSettings {
  /** Milliseconds for which the jobs of a dead worker stay locked. Default 30,000. */
  readonly lockMs?: number | undefined;
  /** A job is dead when this many attempts have failed. Default 5. */
  readonly attempts?: number | undefined;
  /** Milliseconds before the second attempt; doubles, and is jittered. Default 1,000. */
  readonly backoffMs?: number | undefined;
  /** Longest wait between two attempts. Default 3,600,000. */
  readonly maxBackoffMs?: number | undefined;
  /** `attempts`, `backoffMs` and `maxBackoffMs` in one object, as `consumer.run` takes them. */
  readonly retry?: QueueRetryOptions | undefined;
  /** Whether retention waits for the records that the queue still needs. Default true. */
  readonly holdsRecords?: boolean | undefined;
  /** Whether the topic drops the records that all of its queues have done. Default false. */
  readonly removeDone?: boolean | undefined;
}

/** When a failed job runs again. */
export type QueueRetryOptions = Pick<QueueSettings, "attempts" | "backoffMs" | "maxBackoffMs">;

/** A queue to create. */
export interface NewQueue extends QueueSettings, DryRunOptions {
  /** Unique in the cluster, with the rules of a topic's name. */
  readonly name: string;
  /** The topic whose records are its jobs; created when it is missing. Default: the name. */
  readonly topic?: string | undefined;
  /** Partitions of a topic that is created with the queue. Default: the broker's. */
  readonly partitions?: number | undefined;
  /** Replicas of a topic that is created with the queue. Default: the broker's. */
  readonly replicationFactor?: number | undefined;
  /** Whether the records that the topic has now are jobs too. Default "earliest": they are. */
  readonly from?: "earliest" | "latest" | undefined;
  /** With "key", one job of a key is out at a time, in the order of the log. Default "none". */
  readonly orderBy?: "key" | "none" | undefined;
  /**
   * Accepts an existing queue of that name as it is, with a warning that names each given setting
   * that differs. Default false.
   */
  readonly ifNotExists?: boolean | undefined;
}

/** A queue and its settings. */
export interface QueueSummary {
  readonly name: string;
  readonly topic: string;
  readonly partitionCount: number;
  /** "joined": the join of a Kafka share group has made it. */
  readonly origin: "created" | "joined";
  readonly from: "earliest" | "latest";
  readonly orderBy: "key" | "none";
  readonly isPaused: boolean;
  readonly lockMs: number;
  readonly attempts: number;
  readonly backoffMs: number;
  readonly maxBackoffMs: number;
  readonly holdsRecords: boolean;
  readonly removeDone: boolean;
}

/** The result of `createQueue`. */
export interface CreatedQueue extends QueueSummary {
  /** False when `ifNotExists` has found it. */
  readonly isNew: boolean;
}

/**
 * What a job that is not done waits for. waiting: a worker. delayed: its time. locked: its worker's
 * answer. retrying: its next attempt. dead: an operator.
 */
export type JobState = "waiting" | "delayed" | "locked" | "retrying" | "dead";

/** The jobs that are not done, by state. */
export interface QueueCounts extends Readonly<Record<JobState, number>> {
  /** How long the oldest waiting job has waited; 0 without one. */
  readonly oldestMs: number;
}

/** A bound that a queue has reached; docs/reference/limits.md has their sizes. */
export type QueueBound = "entries" | "look-ahead" | "locks" | "hold";

/** A queue in one partition. */
export interface QueuePartition {
  readonly partition: number;
  /** Id of the broker that leads it. */
  readonly leader: number;
  readonly counts: QueueCounts;
  /** Every job below this offset is done or dead. */
  readonly startOffset: bigint;
  /** Every job below this offset is done. */
  readonly doneOffset: bigint;
  readonly endOffset: bigint;
  /** Jobs whose records were deleted before they were done. */
  readonly lostCount: number;
  readonly bounds: readonly QueueBound[];
}

/** A queue, its settings and its state. */
export interface QueueDescription extends QueueSummary {
  /** Sums over `partitions`. */
  readonly counts: QueueCounts;
  readonly bounds: readonly QueueBound[];
  /** The partitions that have answered. */
  readonly partitions: readonly QueuePartition[];
  /** The others. */
  readonly failures: readonly { readonly partition: number; readonly error: CodedError }[];
}

/** Where a job is. The result of `add` is one, and so is a job. */
export interface JobPlace {
  /** If given, it must be the topic of the queue. */
  readonly topic?: string | undefined;
  readonly partition: number;
  readonly offset: bigint | number;
}

/** A job and what it waits for. */
export interface QueuedJob<Key = Uint8Array, Value = Uint8Array> {
  readonly partition: number;
  readonly offset: bigint;
  readonly state: JobState;
  readonly priority: number;
  /** Attempts that have failed. */
  readonly failedCount: number;
  /** Since when it waits, is locked or is dead; for delayed and retrying, when it is due. */
  readonly timeMs: number;
  /** Of the last failed attempt. Only the newest 10,000 of a partition keep their message. */
  readonly error: JobError | undefined;
  /** Who holds it. */
  readonly lock:
    | { readonly worker: string; readonly token: number; readonly leftMs: number }
    | undefined;
  /** In a queue that is ordered by key: the job that goes before this one. */
  readonly behindOffset: bigint | undefined;
  /** Undefined with `records: false`, and when it cannot be read. */
  readonly record: ConsumedRecord<Key, Value> | undefined;
}
