import type { Job, Stratalog, Worker } from "@stratalog/client";

/**
 * Starts a worker that runs up to ten jobs at a time. Each job goes to one worker, however many you
 * start. A job that fails or times out five times is dead, and stays in the queue for inspection.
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
