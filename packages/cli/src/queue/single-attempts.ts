import type { Job, Queue, QueueSummary } from "@stratalog/client";
import { ATTEMPTS_HEADER } from "@stratalog/record-batch";

/** How long a worker that is stopping waits for the queue's settings. */
const READ_MS_MAX = 1_000;

/**
 * Returns a test for the jobs that must never start twice, for a worker that is stopping. It reads
 * the settings once more, because they may have changed since the worker started.
 */
export function singleAttempts(
  queue: Queue,
  atStart: QueueSummary,
): (job: Job) => Promise<boolean> {
  let settings: Promise<QueueSummary> | undefined;
  return async (job) => {
    settings ??= queue.settings({ signal: AbortSignal.timeout(READ_MS_MAX) }).catch(() => atStart);
    return Number(job.header(ATTEMPTS_HEADER) ?? (await settings).attempts) === 1;
  };
}
