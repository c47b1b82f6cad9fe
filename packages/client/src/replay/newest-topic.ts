import { CodedError } from "@stratalog/base";
import { RETRY_BACKOFF } from "../connection/core/backoff.ts";
import type { KnownTopic } from "../connection/core/metadata-cache.ts";
import { otherOriginError } from "../core/origin.ts";
import type { ReadGoal } from "../core/written.ts";
import type { CallLimits } from "../ports/transport.ts";
import type { Cluster } from "../connection/cluster.ts";
import { answerTimeoutMs, retryUntil } from "../connection/retry-until.ts";

const RESTORE_POLL_MS = 500;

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

/** Like `newestTopic`, but waits for the end of a restore, however long that takes. */
export async function wholeTopic(
  cluster: Cluster,
  topic: string,
  signal: AbortSignal | undefined,
): Promise<KnownTopic> {
  for (;;) {
    const known = await newestTopic(cluster, topic, signal);
    if (!known.isRestoring) return known;
    cluster.waits.noteTopic(topic, cluster.cache);
    await cluster.scope.sleep(RESTORE_POLL_MS, signal);
  }
}

/**
 * Throws for a goal that no reader can reach, because it has another origin than its topic or its
 * partition does not exist. The cache is enough to accept a goal, but not to refuse one.
 */
export async function checkGoals(
  cluster: Cluster,
  goals: readonly ReadGoal[],
  signal: AbortSignal | undefined,
): Promise<void> {
  for (const { topic, partition, origin } of goals) {
    const isForeign = (known: KnownTopic): boolean => (origin ?? known.origin) !== known.origin;
    const cached = await cluster.topic(topic, signal);
    if (!isForeign(cached) && partition < cached.leaders.length) continue;
    const newest = await newestTopic(cluster, topic, signal);
    if (isForeign(newest)) {
      const advice = "read without waiting for it, and repeat it if it is missing";
      throw otherOriginError("write", topic, advice);
    }
    if (partition < newest.leaders.length) continue;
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
