import { CodedError } from "@stratalog/base";
import { listTopicOffsets } from "../../admin/all-partitions.ts";
import type { Cluster } from "../../connection/cluster.ts";
import { findQueue } from "../queue-calls.ts";

/**
 * Refuses a new queue without `from` if a topic that has had queues still has records. They may be
 * jobs that a deleted queue has finished, or jobs that wait, and only the caller knows which.
 */
export async function refuseUnclearStart(
  cluster: Cluster,
  { name, topic }: { readonly name: string; readonly topic: string },
  signal: AbortSignal | undefined,
): Promise<void> {
  const offsets = (at: "earliest" | "latest") =>
    listTopicOffsets(cluster, { topic, at, partitions: undefined }, signal);
  const [starts, ends] = await Promise.all([offsets("earliest"), offsets("latest")]);
  const startOf = new Map(starts.map(({ partition, offset }) => [partition, offset]));
  if (ends.every(({ partition, offset }) => offset <= (startOf.get(partition) ?? 0))) return;
  try {
    // Another instance may have created the queue just now, and added these records to it.
    await findQueue(cluster, { name, topic }, signal);
  } catch (error) {
    if (CodedError.from(error).code !== "QUEUE_NOT_FOUND") throw error;
    throw new CodedError(
      "INVALID_CONFIG",
      `topic ${topic} already has records, so the new queue ${name} needs "from": "latest" skips ` +
        'them, and "earliest" runs them all as jobs, even those that an earlier queue has finished',
      { details: { topic } },
    );
  }
  const details = { queue: name };
  throw new CodedError("QUEUE_ALREADY_EXISTS", `queue ${name} exists already`, { details });
}
