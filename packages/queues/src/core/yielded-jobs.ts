import { ascending, endOf, type JobRun, sliceOf } from "./job-run.ts";
import type { QueueDraft } from "./queue-draft.ts";

/**
 * Gives yielded jobs their turns: one for each other job that goes out, and all while no other job
 * is ready. Among themselves they take turns by offset. A new leader begins the round again.
 */
export class YieldedJobs {
  readonly #draft: QueueDraft;
  /** Other jobs that went out since the last turn. The first yielded job need not wait. */
  #credit = 1;
  /** Jobs that were admitted for the present take. */
  #admittedCount = 0;
  #nextOffset = 0;

  constructor(draft: QueueDraft) {
    this.#draft = draft;
  }

  /** Lets the jobs whose turn it is wait for a worker again. */
  admitInTurn(maxJobs: number): void {
    this.admit(Math.min(maxJobs, this.#credit));
  }

  /** Lets up to `maxJobs` jobs wait for a worker again. Returns whether there were any. */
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

  /** Ends a take. */
  noteTaken(jobCount: number): void {
    this.#credit += Math.max(0, jobCount - this.#admittedCount);
    this.#admittedCount = 0;
  }

  *#round(): Generator<JobRun> {
    const [{ jobs }, from] = [this.#draft.state, this.#nextOffset];
    yield* jobs.runs(["yielded"], from);
    yield* jobs.runs(["yielded"], 0, from);
  }
}
