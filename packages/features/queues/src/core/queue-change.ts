import type { JobFailure, JobRange, JobStart } from "./job.ts";
import type { JobRun } from "./job-run.ts";
import type { EarlierJobs } from "./earlier-jobs.ts";
import type { ThrottleChange } from "./throttle/throttle-states.ts";

/** Ascending, and without overlap. */
type Ranges = readonly JobRange[];

/**
 * A leader's decision about the jobs of one queue. Replicas apply it without reading any record.
 */
export type JobChange =
  /** Adds new jobs or unfolds folded ones. All records below `endOffset` are now scanned. */
  | { readonly type: "scan"; readonly runs: readonly JobRun[]; readonly endOffset: number }
  | {
      readonly type: "take";
      readonly ranges: Ranges;
      readonly token: number;
      readonly worker: string;
      readonly lockMs: number;
      readonly timeMs: number;
      readonly start?: JobStart | undefined;
      readonly workerId?: number | undefined;
    }
  /** The worker is about to run these locked suspects alone. */
  | { readonly type: "begin"; readonly ranges: Ranges }
  /** These locked jobs are cancelled. The leader removes each when it leaves its lock. */
  | { readonly type: "abort"; readonly ranges: Ranges }
  /**
   * The jobs leave the queue, and their state gives the reason. A locked job has succeeded unless
   * it is aborted, so only its holder's report may lead to this change. A dead job stays dead, and
   * any other is cancelled. One that is not scanned yet is skipped by the scan.
   */
  | { readonly type: "done"; readonly ranges: Ranges }
  /**
   * Other jobs have taken the keys of these. Locked and dead jobs become superseded, and the others
   * are removed. A superseded job is removed when it returns from its worker, unless it dies.
   */
  | { readonly type: "replace"; readonly ranges: Ranges }
  /** The jobs return from a worker or become dead. With `isCounted`, an attempt is used up. */
  | {
      readonly type: "back";
      readonly ranges: Ranges;
      readonly state: "waiting" | "retrying" | "dead" | "yielded" | "resting";
      readonly timeMs: number;
      readonly isCounted: boolean;
      readonly failure: JobFailure | undefined;
      /**
       * True when a lock that was taken with `start` has expired. This raises the jobs' suspicion.
       */
      readonly isCrash?: boolean | undefined;
    }
  /** The jobs are due. Resting jobs become yielded, and all others become waiting. */
  | { readonly type: "due"; readonly ranges: Ranges }
  | { readonly type: "revive"; readonly ranges: Ranges; readonly timeMs: number }
  /** The records below `offset` are deleted, and their jobs with them. */
  | { readonly type: "skip"; readonly offset: number };

/**
 * The leader's wall clock shows `timeMs`, and the ends of all backoffs move by `shiftMs` to match
 * it. The change concerns all queues, and needs the extended format.
 */
export interface ClockChange {
  readonly type: "clock";
  readonly queue: 0;
  readonly timeMs: number;
  readonly shiftMs: number;
}

/** One change of a partition's queues. "open" also resets a queue that exists. */
export type QueueChange = { readonly queue: number } & (
  | {
      readonly type: "open";
      readonly offset: number;
      readonly isOrderedByKey: boolean;
      /** The jobs below `offset` that the queue begins with. */
      readonly jobs?: EarlierJobs | undefined;
    }
  | { readonly type: "drop" }
  /** From here on all queues keep the outcomes of their jobs. */
  | { readonly type: "outcomes"; readonly queue: 0 }
  | ClockChange
  | ThrottleChange
  | JobChange
);

/**
 * Whether a change needs the extended format, which adds the `start` of a lock, the suspicion and
 * the retry settings of a job, and the states "yielded" and "resting".
 */
export function needsExtendedFormat(change: JobChange): boolean {
  if (change.type === "scan") return change.runs.some(({ retry }) => retry !== undefined);
  if (change.type === "abort") return true;
  if (change.type === "take") return change.start !== undefined;
  if (change.type !== "back") return change.type === "begin" || change.type === "replace";
  return change.isCrash === true || change.state === "yielded" || change.state === "resting";
}
