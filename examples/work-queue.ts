import type { Job, Stratalog, Worker } from "@stratalog/client";

/**
 * Competing workers: each job goes to one of them, and each does ten at a time. A job that fails or
 * hangs five times is dead; `strata queue peek jobs` shows why, and `strata queue revive` sends it
 * back. Start as many workers as you like, in any number of processes, whatever the partitions.
 */
export async function startWorker(
  log: Stratalog,
  work: (job: Job, signal: AbortSignal) => Promise<void>,
): Promise<Worker> {
  await log.admin().createQueue({ name: "jobs", attempts: 5, backoffMs: 20, ifNotExists: true });
  return await log.queue({ name: "jobs" }).work({
    concurrency: 10,
    timeoutMs: 60_000,
    handler: (job, { signal }) => work(job, signal),
  });
}
