// Generated from proto/stratalog/v1/results.proto by scripts/generate.ts.
// Do not edit; a test compares.

/**
 * What a job has returned. At most one field is set. With none, the job has returned nothing,
 * which the SDK reads as undefined.
 */
export interface JobResult {
  /**
   * The value, in any format. The SDK reads it as JSON unless it has another serde. A value of more
   * than 1,048,576 bytes is replaced by a problem, and the job is done all the same.
   */
  readonly value?: Uint8Array;
  /** The job has returned null. */
  readonly isNull: boolean;
  /** Why the value could not be kept. Cut to 500 characters. */
  readonly problem: string;
}

/** A job that is done, and the attempt that succeeded. */
export interface CompletedJob {
  /** Number of its partition. */
  readonly partition: number;
  /** Its offset. */
  readonly offset: number;
  /** Number of the attempt, from 1. */
  readonly attempt: number;
  /** Token of the attempt's lock. */
  readonly token: number;
  /** Name of the worker. */
  readonly worker: string;
  /** When the job was handed to the worker, in milliseconds since 1970. */
  readonly startedMs: number;
  /** When the worker's report arrived, in milliseconds since 1970. */
  readonly finishedMs: number;
  /** It has a problem if the worker sent no result. */
  readonly result: JobResult | null;
}

/** A job whose result to read. */
export interface GetJobResultRequest {
  /** Name of the queue. INVALID_REQUEST unless it has keep_results_ms. */
  readonly queue: string;
  /** Its topic, as in TakeRequest. */
  readonly topic: string;
  /** Number of the job's partition. */
  readonly partition: number;
  /** The job's offset. */
  readonly offset: number;
  /** As in WorkOpen. */
  readonly queueId: string;
}

/** The result of a job. */
export interface GetJobResultResponse {
  /** Whether the job is known to have succeeded. */
  readonly isDone: boolean;
  /** Absent unless the job is done and its result is still kept. */
  readonly job: CompletedJob | null;
}

/** Asks for the jobs that were done last. */
export interface ListJobResultsRequest {
  /** Name of the queue. INVALID_REQUEST unless it has keep_results_ms. */
  readonly queue: string;
  /** Its topic, as in TakeRequest. */
  readonly topic: string;
  /** The most jobs to return. 0: the default of 100. At most 1,000. */
  readonly maxJobs: number;
  /** The `next` of the page before. */
  readonly before?: number;
}

/** One page of jobs that are done. */
export interface ListJobResultsResponse {
  /** Newest first. A page stays below 4 MiB, and may be short or empty although more follow. */
  readonly jobs: readonly CompletedJob[];
  /** Where the next page begins; absent after the last one. */
  readonly next?: number;
}
