import { CodedError } from "@stratalog/base";
import type { JobFilter, JobState, JobView } from "@stratalog/queues";
import type { RecordView } from "@stratalog/record-batch";
import type { PartitionFailure } from "./queue-partitions.ts";
import { checkWhole } from "./work-request.ts";

/** Where a job is. */
export interface JobAddress {
  readonly partition: number;
  readonly offset: number;
}

/** Selects jobs of a queue. Every field that is given must fit. Offsets need a partition. */
export interface JobQuery extends Omit<JobFilter, "states"> {
  readonly partition?: number | undefined;
  /** Absent or empty: all that the call can act on. */
  readonly states?: readonly JobState[] | undefined;
}

/** The jobs to revive or purge. */
export interface JobChoice extends JobQuery {
  /** Default: all. */
  readonly maxJobs?: number | undefined;
  /** Only counts. */
  readonly isDryRun?: boolean | undefined;
}

/** The number of jobs in the partitions that answered. */
export interface JobTally {
  readonly count: number;
  readonly failures: readonly PartitionFailure[];
}

/** Asks for one page of jobs. */
export interface JobListing extends JobQuery {
  readonly maxJobs: number;
  readonly hasRecords: boolean;
  /** The `next` of the page before. */
  readonly start?: JobAddress | undefined;
}

/** A job in a list. */
export interface ListedJob extends JobView {
  readonly partition: number;
  /** Absent unless it was asked for and can be read. */
  readonly record?: RecordView | undefined;
}

/** Jobs by partition, then by offset. */
export interface JobPage {
  readonly jobs: readonly ListedJob[];
  /** Undefined after the last page. */
  readonly next: JobAddress | undefined;
  readonly failures: readonly PartitionFailure[];
}

/** The filter of a query, for each partition. Throws INVALID_REQUEST. */
export function filterOf(query: JobQuery, defaultStates: readonly JobState[]): JobFilter {
  const { partition, states = [], fromOffset, endOffset, code, sinceMs, untilMs } = query;
  const numbers = { fromOffset, endOffset, sinceMs, untilMs };
  for (const [name, value] of Object.entries(numbers)) checkWhole(name, value, 0);
  if (partition === undefined && (fromOffset ?? endOffset) !== undefined) {
    throw new CodedError("INVALID_REQUEST", "each partition has its own offsets; name one");
  }
  return { ...numbers, code, states: states.length === 0 ? defaultStates : states };
}
