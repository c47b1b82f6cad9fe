import { isAccessError } from "../connection/core/access-errors.ts";
import type { Cluster } from "../connection/cluster.ts";
import type { AdminCallOptions, TopicClient } from "./admin-types.ts";

const BROKER_TIMEOUT_MS = 2_000;

/** The Kafka clients of a topic, sorted by client id. A broker whose call fails is skipped. */
export async function listTopicClients(
  cluster: Cluster,
  topic: string,
  { signal }: AdminCallOptions,
): Promise<readonly TopicClient[]> {
  await cluster.refresh([], signal);
  const limits = { timeoutMs: BROKER_TIMEOUT_MS, signal };
  const answers = cluster.cache.brokerIds().map(async (brokerId) => {
    try {
      const connection = cluster.broker(brokerId);
      const answer = await connection?.call("AdminService", "listTopicClients", { topic }, limits);
      return (answer?.clients ?? []).map((client): TopicClient => ({ ...client, brokerId }));
    } catch (error) {
      cluster.scope.check(signal);
      if (isAccessError(error)) throw error;
      return [];
    }
  });
  const clients = (await Promise.all(answers)).flat();
  return clients.toSorted((a, b) => a.clientId.localeCompare(b.clientId));
}
