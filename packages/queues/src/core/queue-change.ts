import type { JobFailure, JobRange, JobStart } from "./job.ts";
import type { JobRun } from "./job-run.ts";

/** Ascending, and without overlap. */
type Ranges = readonly JobRange[];

/** What a leader has decided about the jobs of one queue. Replicas apply it without a record. */
export type JobChange =
  /** New jobs, or what folded ones turned out to be. All records below `endOffset` are known. */
  | { readonly type: "scan"; readonly runs: readonly JobRun[]; readonly endOffset: number }
  | {
      readonly type: "take";
      readonly ranges: Ranges;
      readonly token: number;
      readonly worker: string;
      readonly lockMs: number;
      readonly timeMs: number;
      readonly start?: JobStart | undefined;
    }
  /** Locked suspects that their worker now runs alone. */
  | { readonly type: "begin"; readonly ranges: Ranges }
  /** Done, cancelled or purged. A job that is not scanned yet is passed over when it is. */
  | { readonly type: "done"; readonly ranges: Ranges }
  /** Back from a worker, or dead. With a failure that is counted, an attempt is spent. */
  | {
      readonly type: "back";
      readonly ranges: Ranges;
      readonly state: "waiting" | "retrying" | "dead" | "yielded" | "resting";
      readonly timeMs: number;
      readonly isCounted: boolean;
      readonly failure: JobFailure | undefined;
      /** The lock of a take with `start` has expired, which raises the suspicion. */
      readonly isCrash?: boolean | undefined;
    }
  /** Their time or their turn has come. Resting jobs are now yielded, and all others wait. */
  | { readonly type: "due"; readonly ranges: Ranges }
  | { readonly type: "revive"; readonly ranges: Ranges; readonly timeMs: number }
  /** The records below `offset` are deleted, and their jobs with them. */
  | { readonly type: "skip"; readonly offset: number };

/** One change of a partition's queues. "open" also resets a queue that exists. */
export type QueueChange = { readonly queue: number } & (
  | { readonly type: "open"; readonly offset: number; readonly isOrderedByKey: boolean }
  | { readonly type: "drop" }
  | JobChange
);

/** Whether a change puts a mark on a lock or a job. Marks need feature level 4. */
export function isMarking(change: JobChange): boolean {
  if (change.type === "take") return change.start !== undefined;
  if (change.type !== "back") return change.type === "begin";
  return change.isCrash === true || change.state === "yielded" || change.state === "resting";
}
