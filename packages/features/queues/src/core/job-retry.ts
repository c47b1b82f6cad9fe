import type { JobRetry } from "./job.ts";
import type { QueueDefinition } from "./queue-definition.ts";

type RetrySettings = Pick<QueueDefinition, "attempts" | "backoffMs" | "backoffMaxMs">;

/** Undefined for a job that has no setting of its own. */
export function jobRetry(
  attempts: number | undefined,
  backoffMs: number | undefined,
): JobRetry | undefined {
  if (attempts === undefined) return backoffMs === undefined ? undefined : { backoffMs };
  return backoffMs === undefined ? { attempts } : { attempts, backoffMs };
}

export function isSameRetry(a: JobRetry | undefined, b: JobRetry | undefined): boolean {
  return a === b || (a?.attempts === b?.attempts && a?.backoffMs === b?.backoffMs);
}

/** How many attempts a job has in all. */
export function attemptsOf(
  job: { readonly retry?: JobRetry | undefined },
  queueAttempts: number,
): number {
  return job.retry?.attempts ?? queueAttempts;
}

/** The settings in force for a job. Its own backoff raises the queue's maximum if necessary. */
export function retrySettings(queue: RetrySettings, own: JobRetry | undefined): RetrySettings {
  if (own === undefined) return queue;
  const { attempts = queue.attempts, backoffMs = queue.backoffMs } = own;
  return { attempts, backoffMs, backoffMaxMs: Math.max(queue.backoffMaxMs, backoffMs) };
}

/** The two numbers that commands and snapshots store. 0 stands for the queue's setting. */
export function encodeRetry(retry: JobRetry | undefined): readonly [number, number] {
  return [retry?.attempts ?? 0, (retry?.backoffMs ?? -1) + 1];
}

export function decodeRetry(attempts: number, backoff: number): JobRetry | undefined {
  return jobRetry(attempts === 0 ? undefined : attempts, backoff === 0 ? undefined : backoff - 1);
}
