import { ascending, endOf, type JobRun, sliceOf } from "./job-run.ts";
import type { QueueDraft } from "./queue-draft.ts";

/**
 * Decides when yielded jobs are handed out again: one for every other job that is handed out, and
 * all of them while no other job is ready. Among themselves they go round-robin by offset. A new
 * leader restarts the round.
 */
export class YieldedJobs {
  readonly #draft: QueueDraft;
  /** How many other jobs were handed out since the last yielded one. The first need not wait. */
  #credit = 1;
  /** Jobs that were admitted for the present take. */
  #admittedCount = 0;
  #nextOffset = 0;

  constructor(draft: QueueDraft) {
    this.#draft = draft;
  }

  /** Makes as many yielded jobs waiting again as the credit allows. */
  admitByCredit(maxJobs: number): void {
    this.admit(Math.min(maxJobs, this.#credit));
  }

  /** Makes up to `maxJobs` yielded jobs waiting again. Returns whether there were any. */
  admit(maxJobs: number): boolean {
    const { jobs } = this.#draft.state;
    if (jobs.counts.yielded === 0 || maxJobs === 0) return false;
    const admitted: JobRun[] = [];
    let left = maxJobs;
    for (const whole of this.#round()) {
      const run = sliceOf(whole, 0, whole.offset + left);
      admitted.push(run);
      left -= run.count;
      this.#admittedCount += run.count;
      this.#nextOffset = endOf(run);
      if (left === 0) break;
    }
    this.#credit = 0;
    this.#draft.decide({ type: "due", ranges: ascending(admitted) });
    return true;
  }

  /** Called at the end of a take. Every job that was not a yielded one earns a credit. */
  noteTaken(jobCount: number): void {
    this.#credit += Math.max(0, jobCount - this.#admittedCount);
    this.#admittedCount = 0;
  }

  *#round(): Generator<JobRun> {
    const { jobs } = this.#draft.state;
    const from = this.#nextOffset;
    yield* jobs.runs(["yielded"], from);
    yield* jobs.runs(["yielded"], 0, from);
  }
}
