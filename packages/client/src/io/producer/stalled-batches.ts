import { CodedError } from "@stratalog/base";
import type { Cluster } from "../cluster.ts";
import type { ProducerSettings } from "./producer-options.ts";
import type { ProducerStream, SentBatch } from "./producer-stream.ts";

/** After this time without an answer a batch is stalled. A pause for a quota does not count. */
const STALLED_MS = 1_000;

/**
 * Returns the topics of the stalled batches on the streams, which are keyed by broker id. Stops
 * waiting for such a batch when its partition has a new leader or a timeout has passed.
 */
export function checkStalled(
  cluster: Cluster,
  streams: ReadonlyMap<number, ProducerStream>,
  { deliveryTimeoutMs, sendTimeoutMs }: ProducerSettings,
): ReadonlySet<string> {
  const nowMs = cluster.environment.clock.monotonicMs();
  const stalledTopics = new Set<string>();
  for (const [brokerId, stream] of streams) {
    const answerTimeoutMs = sendTimeoutMs + stream.transferMs;
    const isLate = ({ queue, batch }: SentBatch): boolean => {
      const waitedMs = nowMs - Math.max(batch.sentMs, stream.throttledUntilMs);
      const isOld = queue.ageMs(batch, nowMs) >= deliveryTimeoutMs;
      if (waitedMs < STALLED_MS && !isOld) return false;
      stalledTopics.add(queue.topic);
      cluster.suspect(brokerId);
      const leader = cluster.cache.leader(queue.topic, queue.partition);
      const hasMoved = leader !== undefined && leader.brokerId !== brokerId;
      return hasMoved || isOld || waitedMs >= answerTimeoutMs;
    };
    const error = new CodedError("REQUEST_TIMED_OUT", `broker ${brokerId} did not answer`);
    stream.abandon(isLate, error);
  }
  return stalledTopics;
}
