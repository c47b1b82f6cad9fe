import type { QueueDescription as WireQueue } from "@stratalog/protocol";
import { LEADER_BACKOFF } from "../connection/core/backoff.ts";
import { type Origin, originOf, otherOriginError } from "../core/origin.ts";
import type { Cluster } from "../connection/cluster.ts";
import { retryUntil } from "../connection/retry-until.ts";
import { findQueue, UNKNOWN_QUEUE_MS } from "./queue-calls.ts";
import type { QueueName } from "./queue-types.ts";

/** A queue, with the origin of its jobs. */
export interface LocatedQueue extends WireQueue {
  readonly origin: Origin;
}

/**
 * The origin of a queue's jobs, for a client that has metadata. Its cache may still have an earlier
 * topic of that name, so the topic's id comes from the queue's, which is "topicId/number".
 */
export function originOfJobs({ cache }: Cluster, { queueId }: WireQueue): Origin {
  return originOf(cache.clusterId ?? "", queueId.slice(0, queueId.indexOf("/")));
}

/** Asks a broker for a queue. Rejects with INVALID_REQUEST if a job's origin is not the queue's. */
export function locateQueue(
  cluster: Cluster,
  name: QueueName,
  signal: AbortSignal | undefined,
  jobOrigin?: Origin,
): Promise<LocatedQueue> {
  // The job may be in a topic so new that the broker has not heard of it yet.
  const limits = { backoff: LEADER_BACKOFF, leftMs: cluster.timeLeft(UNKNOWN_QUEUE_MS), signal };
  return retryUntil(cluster, limits, async () => {
    const queue = await findQueue(cluster, name, signal);
    if (cluster.cache.clusterId === undefined) await cluster.refresh([], signal);
    const origin = originOfJobs(cluster, queue);
    if ((jobOrigin ?? origin) === origin) return { ok: true, value: { ...queue, origin } };
    const advice = "add the job again, or pass its address if you know that it has survived";
    return { ok: false, error: otherOriginError("job", queue.topic, advice) };
  });
}
