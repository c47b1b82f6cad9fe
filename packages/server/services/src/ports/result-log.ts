import type { FinishingJob, JobResult } from "@stratalog/queues";

interface OfJob {
  readonly partition: number;
  readonly offset: number;
}

/** An attempt that has reported success. It counts only if its job has then become done. */
export interface ResultEntry extends OfJob, Omit<FinishingJob, "result">, JobResult {
  /** The term in which the job's leader got the report. */
  readonly term: number;
  readonly finishedMs: number;
}

/** Where the log has an entry of a job. */
export interface ResultPlace extends OfJob {
  readonly position: number;
  readonly finishedMs: number;
}

/** The partition with a queue's results, on its leader. */
export interface ResultLog {
  /** Resolves when a majority has the entries. Storing an entry twice is harmless. */
  append(entries: readonly ResultEntry[]): Promise<void>;
  /** The entry of each job's last attempt, in the order of the jobs. Some jobs may have none. */
  find(jobs: readonly ResultQuery[]): Promise<readonly ResultEntry[]>;
  /** Lists entries and marks backwards, no more than fit into one response. Empty at the start of the log. */
  list(page: ResultPage): Promise<readonly ResultPlace[]>;
}

export interface ResultQuery extends OfJob {
  /** Finds the entry only if it is here, so that a list has each job once. */
  readonly position?: number | undefined;
}

export interface ResultPage {
  /** A position. Default: the end of the log. */
  readonly before?: number | undefined;
  readonly maxJobs: number;
}
