import { CodedError } from "@stratalog/base";
import type { Outcome } from "../core/settlement.ts";
import { warnOnce } from "../../runtime/warn-once.ts";
import type { HeldJob } from "./held-job.ts";

/**
 * A worker's releases with `holdQueue`, until a leader has answered them.
 *
 * When a hold is refused, its job is still released with its delay. Otherwise a handler that passes
 * the error on would make the job dead, and one that ignores it would mark the job as done.
 */
export class QueueHolds {
  /** Each job has the function that turns its hold into a plain release. */
  readonly #pending = new Map<object, (refusal: CodedError) => void>();

  /** While this is true the worker must start no job, because its queue is about to be held. */
  get isPending(): boolean {
    return this.#pending.size > 0;
  }

  /** Settles a job that has no outcome yet. Rejects after the release if the hold was refused. */
  release(job: HeldJob, outcome: Outcome): Promise<void> {
    let refusal: CodedError | undefined;
    const { onReceipt } = job;
    job.onReceipt = () => {
      this.#pending.delete(job);
      onReceipt?.();
    };
    this.#pending.set(job, ({ code, message }) => {
      refusal = new CodedError(code, `${message}. Only this job is delayed; the queue goes on`);
      job.outcome = { ...outcome, holdsQueue: false };
      warnOnce(job.logger, { option: "holdQueue" }, refusal.message);
    });
    const answer = job.settleByHand(outcome).then(() => {
      if (refusal !== undefined) throw refusal;
    });
    // A handler need not await the answer, since a refusal is logged.
    answer.catch(() => {});
    return answer;
  }

  /** Drops the holds of jobs whose report has failed, if they can be the reason. Says if it did. */
  refuse(jobs: readonly object[], error: CodedError): boolean {
    if (error.code !== "INVALID_REQUEST") return false;
    const { size } = this.#pending;
    for (const job of jobs) {
      this.#pending.get(job)?.(error);
      this.#pending.delete(job);
    }
    return this.#pending.size < size;
  }
}
