import { CodedError, QUEUE_SETTING } from "@stratalog/base";
import { checkQueueNumbers } from "@stratalog/metadata";
import {
  type JobStart,
  PROGRESS_BYTES_MAX,
  type Settlement,
  type TakenJobs,
  WORKER_BYTES_MAX,
} from "@stratalog/queues";
import type { QueueRef } from "./queue-info.ts";

/** A queue to take from. */
export interface JobSource {
  readonly queue: QueueRef;
  /**
   * Absent: all that this broker leads, now or during the wait. A lost right or a deleted queue
   * then rejects the poll. With a list they are failures of its partitions, as is another leader.
   */
  readonly partitions?: readonly number[] | undefined;
}

/** A wait for jobs. */
export interface WorkRequest {
  readonly sources: readonly JobSource[];
  /** With 0, the partitions are tried once, without a wait. */
  readonly maxWaitMs: number;
  /** Ends the wait. Jobs whose lock is on its way are still returned. */
  readonly signal: AbortSignal;
}

/** A wait that locks the jobs. */
export interface JobsRequest extends WorkRequest {
  readonly worker: string;
  readonly workerId?: number | undefined;
  /** Over all partitions. */
  readonly maxJobs: number;
  /** The first job of each partition comes even if it is larger. */
  readonly maxBytes: number;
  /** Set: an answer exceeds `maxBytes` only if it has a single job. */
  readonly isByteLimitStrict?: boolean | undefined;
  /** Default: the queue's. */
  readonly lockMs?: number | undefined;
  /** When the worker starts the jobs. Absent: an expired lock costs each of them an attempt. */
  readonly start?: JobStart | undefined;
}

/** Jobs of one partition under one lock. */
export interface PartitionJobs extends TakenJobs {
  readonly queue: QueueRef;
  readonly partition: number;
  /** From the beginning of the poll to that of the lock. */
  readonly waitedMs: number;
}

/** A partition that a poll could not take from. */
export interface SourceFailure {
  readonly queue: QueueRef;
  readonly partition: number;
  readonly error: CodedError;
}

/** The result of a poll; both lists are empty when its time is over. */
export interface JobsAnswer {
  readonly taken: readonly PartitionJobs[];
  readonly failures: readonly SourceFailure[];
}

const DELAY_MS_MAX = QUEUE_SETTING.backoffMaxMs.range.max;

/** Throws INVALID_REQUEST unless the number is absent, or whole and within its range. */
export function checkWhole(
  name: string,
  value: number | undefined,
  min: number,
  max = Number.MAX_SAFE_INTEGER,
): void {
  if (value === undefined || (Number.isInteger(value) && value >= min && value <= max)) return;
  const range = max === Number.MAX_SAFE_INTEGER ? `${min} up` : `${min} to ${max}`;
  throw invalid(`${name} must be an integer from ${range}, not ${value}`);
}

/** Throws INVALID_REQUEST for a name that a lock cannot keep. */
export function checkWorker(worker: string): void {
  const bytes = Buffer.byteLength(worker);
  if (bytes >= 1 && bytes <= WORKER_BYTES_MAX) return;
  throw invalid(`the name of a worker has 1 to ${WORKER_BYTES_MAX} bytes, not ${bytes}`);
}

/** Throws INVALID_REQUEST for a field that is out of its range. */
export function checkJobsRequest({ worker, maxJobs, maxBytes, lockMs }: JobsRequest): void {
  checkWorker(worker);
  checkWhole("maxJobs", maxJobs, 1);
  checkWhole("maxBytes", maxBytes, 0);
  const wrong = lockMs === undefined ? undefined : checkQueueNumbers({ lockMs });
  if (wrong !== undefined) throw invalid(wrong);
}

/** Throws INVALID_REQUEST for a field that is out of its range. */
export function checkSettlement({ offset, count, holder, delayMs }: Settlement): void {
  checkWhole("offset", offset, 0);
  checkWhole("count", count, 1, Number.MAX_SAFE_INTEGER - offset);
  checkWhole("delayMs", delayMs, 0, DELAY_MS_MAX);
  if ("token" in holder) checkWhole("token", holder.token, 0);
  else checkWorker(holder.worker);
}

/** Throws INVALID_REQUEST unless a settlement's progress is short JSON text, with its action. */
export function checkProgress({ action, progress = "" }: Settlement): void {
  if (action !== "progress") throw invalid(`progress cannot be sent with the action ${action}`);
  const bytes = Buffer.byteLength(progress);
  if (bytes > PROGRESS_BYTES_MAX) {
    throw invalid(`progress has ${bytes} bytes; it may have ${PROGRESS_BYTES_MAX}`);
  }
  try {
    JSON.parse(progress);
  } catch {
    throw invalid('progress must be JSON text, such as 0.5 or {"page":3}');
  }
}

function invalid(message: string): CodedError {
  return new CodedError("INVALID_REQUEST", message);
}
