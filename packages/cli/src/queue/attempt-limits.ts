import { machineClock } from "@stratalog/base";
import type { Job, Queue, QueueSummary } from "@stratalog/client";
import { ATTEMPTS_HEADER } from "@stratalog/record-batch";

/** How long a worker waits for the queue's settings, and how long it then trusts them. */
const READ_MS_MAX = 1_000;

/** Tells how many attempts a job has in all. */
export type AttemptLimit = (job: Job) => Promise<number>;

/** Reads the settings again when it is asked, because they may have changed since the start. */
export function attemptLimits(queue: Queue, atStart: QueueSummary): AttemptLimit {
  let settings = Promise.resolve(atStart);
  let readMs = -Infinity;
  return async (job) => {
    const own = job.header(ATTEMPTS_HEADER);
    if (own !== undefined) return Number(own);
    if (machineClock.monotonicMs() - readMs > READ_MS_MAX) {
      const before = settings;
      readMs = machineClock.monotonicMs();
      settings = queue.settings({ signal: AbortSignal.timeout(READ_MS_MAX) }).catch(() => before);
    }
    return (await settings).attempts;
  };
}
