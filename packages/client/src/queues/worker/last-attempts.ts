import type { QueueDescription } from "@stratalog/protocol";
import type { Cluster } from "../../connection/cluster.ts";
import type { HeldJob } from "./held-job.ts";
import { callQueue, findQueue, nameFields } from "../queue-calls.ts";

/**
 * Finds out which failed attempts have left their job dead. A delivery cannot say so, because the
 * queue's `attempts` may change while the handler runs.
 */
export class LastAttempts {
  readonly #cluster: Cluster;
  #queue: QueueDescription;
  /** Whether the expiry of its lock has killed a job, if its leader was asked. */
  readonly #hasDied = new WeakMap<HeldJob, boolean>();

  constructor(cluster: Cluster, queue: QueueDescription) {
    this.#cluster = cluster;
    this.#queue = queue;
  }

  /** Answers from what is known so far. */
  isLast(job: HeldJob): boolean {
    const { outcome, attempt, ownAttempts = this.#queue.attempts } = job;
    return this.#hasDied.get(job) ?? (outcome.action === "fail" || attempt >= ownAttempts);
  }

  /** Reads the queue's current limit, if one of the jobs depends on it. */
  async readLimit(jobs: readonly HeldJob[], signal: AbortSignal): Promise<void> {
    if (jobs.every((job) => job.ownAttempts !== undefined || job.outcome.action === "fail")) return;
    this.#queue = await findQueue(this.#cluster, this.#queue, signal);
  }

  /** Asks what became of a job whose outcome was refused. An expired lock may spare its jobs. */
  async readFate(job: HeldJob, signal: AbortSignal): Promise<void> {
    if (!this.isLast(job)) return;
    const filter = {
      partition: job.lock.partition,
      fromOffset: job.offset,
      endOffset: job.offset + 1,
    };
    const request = { ...nameFields(this.#queue), filter, withoutRecords: true };
    const { jobs, failures } = await callQueue(this.#cluster, "peekJobs", request, signal);
    if (failures.length > 0) return;
    const [found] = jobs;
    // Another worker may have failed the job since, and then reports that itself.
    const isOwnFailure = job.isRepeated || found?.failure?.code === "LOCK_EXPIRED";
    this.#hasDied.set(
      job,
      found?.state === "dead" && found.failedCount === job.attempt && isOwnFailure,
    );
  }
}
