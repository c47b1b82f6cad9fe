import type { Job } from "@stratalog/client";
import type { RefusedRange, Settlement, TakenJobs, TakeRequest } from "@stratalog/queues";
import { isSparse } from "@stratalog/record-batch";
import { must } from "@stratalog/simulator";
import type { JobLedger } from "./job-ledger.ts";
import { endingOf, type HandlerStart } from "./ledger-queue.ts";
import { isHeldBy, offsetsOf } from "./lock-ledger.ts";
import { jobIdsOf, type SimJob } from "../sim-job.ts";

/** Compares each answer of a broker with the committed log, at the moment of the answer. */
export class AnswerRules {
  /** The end of the records that producers know to be stored. */
  acknowledgedOffset = 0;
  readonly #jobs: JobLedger;
  readonly #acknowledged = new Map<number, SimJob>();

  constructor(jobs: JobLedger) {
    this.#jobs = jobs;
  }

  onAcknowledged(offset: number, made: SimJob): void {
    this.#acknowledged.set(offset, made);
    this.acknowledgedOffset = Math.max(this.acknowledgedOffset, offset + 1);
  }

  /** A producer is answered before the batch is applied, so this waits for the run's end. */
  checkAcknowledged(): void {
    for (const [offset, job] of this.#acknowledged) {
      must(this.#jobs.stored[offset] === job, `acknowledged records are kept: offset ${offset}`);
    }
  }

  checkTaken(queue: number, request: TakeRequest, taken: TakenJobs): void {
    const { token } = taken;
    const { stored, coverage, locks } = this.#jobs;
    const lock = this.#jobs.locksOf(queue).findLast((each) => each.token === token);
    must(lock?.worker === request.worker, `jobs go out after their lock has committed: ${token}`);
    must(lock.lockMs === taken.lockMs, `a worker is told its lock's time: ${token}`);
    const offsets = taken.jobs.flatMap(offsetsOf);
    must(offsets.length > 0 && offsets.length <= request.maxJobs, `a take has its size: ${token}`);
    for (const range of taken.jobs) {
      for (const offset of offsetsOf(range)) {
        const what = `offset ${offset} under ${token}`;
        const isWithheld =
          lock.endings.get(offset) === "released" && !locks.isGivenUp(token, offset);
        const isLocked = lock.attempts.has(offset) && !isWithheld;
        must(isLocked, `a worker gets only what is locked for it: ${what}`);
        must(lock.attempts.get(offset) === range.attempt, `attempts are counted: ${what}`);
        must(stored[offset]?.priority === range.priority, `priorities hold: ${what}`);
      }
    }
    const sent = taken.batches.flatMap(jobIdsOf).join(" ");
    const wanted = offsets.toSorted((a, b) => a - b).map((at) => [at, stored[at]?.id]);
    must(sent === wanted.join(" "), `a worker gets the records of its jobs: ${token} has ${sent}`);
    coverage.add("batch cut", taken.batches.filter((batch) => isSparse(batch, 0)).length);
  }

  /** The SDK has called a handler. */
  checkStarted(job: Job): HandlerStart {
    const [{ token }, offset] = [job, Number(job.offset)];
    const what = `offset ${offset} under ${token}`;
    const lock = this.#jobs.lockOf(token);
    must(lock?.attempts.get(offset) === job.attempt, `a handler's job was locked for it: ${what}`);
    must(!this.#jobs.locks.isGivenUp(token, offset), `no job starts after its release: ${what}`);
    const hasRecord = this.#jobs.stored[offset]?.id === Number(job.text());
    must(hasRecord, `a handler gets the record of its job: ${what}`);
    const start = { token, isGivenBack: false };
    const starts = lock.onlyAttempts.get(offset);
    if (starts === undefined) return start;
    const other = starts.find(({ isGivenBack }) => !isGivenBack)?.token;
    must(other === undefined, `a job with one attempt never starts twice: ${what} and ${other}`);
    starts.push(start);
    this.#jobs.coverage.add("only attempt started");
    return start;
  }

  /** `settlement` is of one job; `reason` is undefined when the broker has accepted it. */
  checkSettled(
    queue: number,
    { holder, offset, action }: Settlement,
    reason: RefusedRange["reason"] | undefined,
  ): void {
    const what = `${action} of offset ${offset} of queue ${queue} by ${JSON.stringify(holder)}`;
    const locks = this.#jobs.locksOf(queue).filter((l) => isHeldBy(holder, l.token, l.worker));
    if (reason === undefined) {
      // A job may have left its lock again before its `begin` is answered.
      if (action === "begin") return;
      const isStored = locks.some(({ endings }) => {
        const ending = endings.get(offset);
        return ending === endingOf(action) || ending === "aborted";
      });
      must(isStored, `an accepted settlement is committed: ${what}`);
    } else if (reason === "finished") {
      must(this.#jobs.hasFinished(queue, offset), `"finished" is true: ${what}`);
    } else if ("token" in holder) {
      const job = this.#jobs.queueOf(queue)?.jobs.get(offset);
      must(job?.state !== "locked" || job.lock?.token !== holder.token, `"lost" is true: ${what}`);
    }
  }
}
