import type { Cluster } from "../connection/cluster.ts";

/**
 * The numbers of a topic's partitions, including those that were added since the client cached it.
 * It asks the broker that answered last, which knows of this client's own changes.
 */
export async function allPartitions(
  cluster: Cluster,
  topic: string,
  signal: AbortSignal | undefined,
): Promise<readonly number[]> {
  const response = await cluster.callAny({
    service: "MetadataService",
    method: "getMetadata",
    request: { topics: [topic] },
    effect: "read",
    isLookUp: true,
    signal,
  });
  cluster.cache.apply(response, cluster.environment.clock.monotonicMs());
  const { leaders } = await cluster.topic(topic, signal);
  // The cache ignores a response if another broker has sent newer metadata, even of other topics.
  const count = Math.max(leaders.length, response.topics[0]?.partitions.length ?? 0);
  return Array.from({ length: count }, (_, partition) => partition);
}
