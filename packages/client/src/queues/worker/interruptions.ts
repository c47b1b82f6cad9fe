import type { CodedError } from "@stratalog/base";
import type { QueueDescription } from "@stratalog/protocol";
import { jobErrorOf } from "../core/job-error.ts";
import { JOB_RELEASED, type Outcome } from "../core/settlement.ts";
import type { Cluster } from "../../connection/cluster.ts";
import type { HeldJob } from "./held-job.ts";
import { findQueue } from "../queue-calls.ts";

/** Silent brokers delay an interruption by no more than this. */
const READ_MS_MAX = 500;
/** After its signal has aborted, a job with a single attempt can be released for this long. */
const RELEASE_MS_MAX = 500;

/**
 * Ends the jobs that still run when their worker closes. They return to the queue and lose no
 * attempt. A job with a single attempt fails instead, because it must not start twice unless the
 * application releases it.
 */
export class Interruptions {
  readonly #cluster: Cluster;
  #queue: QueueDescription;

  constructor(cluster: Cluster, queue: QueueDescription) {
    this.#cluster = cluster;
    this.#queue = queue;
  }

  /** Reads the queue's `attempts` again, because it may have changed since the worker started. */
  async prepare(jobs: readonly HeldJob[], closeTimeoutMs: number): Promise<void> {
    if (jobs.every(({ ownAttempts }) => ownAttempts !== undefined)) return;
    const stop = new AbortController();
    const reading = findQueue(this.#cluster, this.#queue, stop.signal).then(
      (queue) => (this.#queue = queue),
      () => {
        // The last known setting applies.
      },
    );
    await this.#cluster.scope.waitFor(reading, Math.min(closeTimeoutMs / 2, READ_MS_MAX));
    stop.abort();
  }

  outcomeOf(job: HeldJob, error: unknown): Outcome {
    if (job.isCancelled || (job.ownAttempts ?? this.#queue.attempts) !== 1) return JOB_RELEASED;
    return { action: "retry", failure: jobErrorOf(error), error };
  }

  /** Settles the jobs and aborts their signals. Returns what becomes of them, for a warning. */
  async interrupt(jobs: readonly HeldJob[], reason: CodedError, leftMs: number): Promise<string> {
    const settling: Promise<void>[] = [];
    for (const job of jobs) {
      const outcome = this.outcomeOf(job, job.abortReason ?? reason);
      if (outcome === JOB_RELEASED || job.isSettled) job.takeAway(outcome, reason);
      else settling.push(job.interrupt(outcome, reason));
    }
    if (jobs.some(({ isSettled }) => !isSettled)) {
      const waitMs = Math.min(Math.max(0, leftMs) / 2, RELEASE_MS_MAX);
      await this.#cluster.scope.waitFor(Promise.all(settling), waitMs);
      for (const job of jobs) job.settle(this.outcomeOf(job, reason));
    }
    const deadCount = jobs.filter(({ outcome }) => outcome.action === "retry").length;
    if (deadCount === 0) return "they will run again";
    const others = deadCount < jobs.length ? ", and the others will run again" : "";
    return `those with a single attempt (${deadCount}) are dead until you revive them${others}`;
  }
}
