import { CodedError } from "@stratalog/base";
import { RETRY_BACKOFF } from "../../core/backoff.ts";
import type { KnownTopic } from "../../core/metadata-cache.ts";
import type { TopicPartition } from "../../core/topic-partition.ts";
import type { CallLimits } from "../../ports/transport.ts";
import type { Cluster } from "../cluster.ts";
import { answerTimeoutMs, retryUntil } from "../retry-until.ts";

/**
 * The current metadata of a topic. The client's cache may be a minute old, and one broker may be
 * behind, so that a new partition with acknowledged records would be missed. At least the new
 * partition's leader knows of the partition, so this function asks every broker and uses the newest
 * answer.
 */
export async function newestTopic(
  cluster: Cluster,
  topic: string,
  signal: AbortSignal | undefined,
): Promise<KnownTopic> {
  const leftMs = cluster.timeLeft();
  return await retryUntil(cluster, { backoff: RETRY_BACKOFF, leftMs, signal }, async (attempt) => {
    await cluster.topic(topic, signal);
    const timeoutMs = answerTimeoutMs(attempt, leftMs());
    const error = await askAll(cluster, topic, { timeoutMs, totalMs: leftMs(), signal });
    if (error === undefined) return { ok: true, value: await cluster.topic(topic, signal) };
    if (!error.retriable) throw error;
    return { ok: false, error };
  });
}

/** Throws UNKNOWN_TOPIC_OR_PARTITION unless all the partitions exist. */
export async function checkPartitions(
  cluster: Cluster,
  partitions: readonly TopicPartition[],
  signal: AbortSignal | undefined,
): Promise<void> {
  for (const { topic, partition } of partitions) {
    if (partition < (await cluster.topic(topic, signal)).leaders.length) continue;
    if (partition < (await newestTopic(cluster, topic, signal)).leaders.length) continue;
    const message = `topic ${topic} has no partition ${partition}`;
    throw new CodedError("UNKNOWN_TOPIC_OR_PARTITION", message, { details: { topic, partition } });
  }
}

/** Asks every broker. Returns an error when none answered. */
async function askAll(
  cluster: Cluster,
  topic: string,
  limits: CallLimits,
): Promise<CodedError | undefined> {
  const request = { topics: [topic] };
  const asked = cluster.cache.brokerIds().flatMap((brokerId) => {
    const connection = cluster.broker(brokerId);
    if (connection === undefined) return [];
    return [connection.call("MetadataService", "getMetadata", request, limits)];
  });
  const answers = await Promise.allSettled(asked);
  cluster.scope.check(limits.signal);
  const nowMs = cluster.environment.clock.monotonicMs();
  for (const answer of answers) {
    if (answer.status === "fulfilled") cluster.cache.apply(answer.value, nowMs);
  }
  if (answers.some(({ status }) => status === "fulfilled")) return undefined;
  const reasons = answers.map((each) => (each.status === "rejected" ? each.reason : undefined));
  return CodedError.from(
    reasons[0] ?? new CodedError("BROKER_NOT_AVAILABLE", "no broker is known"),
  );
}
