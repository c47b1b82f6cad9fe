import type { FoundOffset } from "../connection/ask-leaders.ts";
import type { Cluster } from "../connection/cluster.ts";
import { listOffsets, type OffsetSpec } from "../connection/list-offsets.ts";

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

/**
 * Looks up an offset in the given partitions, or else in all. The partitions that the client knows
 * are asked beside the metadata, so that only new ones cost a second round trip.
 */
export async function listTopicOffsets(
  cluster: Cluster,
  lookUp: { topic: string; at: OffsetSpec; partitions: readonly number[] | undefined },
  signal: AbortSignal | undefined,
): Promise<readonly FoundOffset[]> {
  const { topic, at, partitions } = lookUp;
  const ask = (numbers: readonly number[]): Promise<readonly FoundOffset[]> => {
    const queries = numbers.map((partition) => ({ topic, partition, at }));
    return listOffsets(cluster, queries, signal);
  };
  if (partitions !== undefined) return await ask(partitions);
  const known = [...(cluster.cache.topic(topic)?.leaders.keys() ?? [])];
  const ofKnown = ask(known);
  // This answer is dropped if the topic is gone, or was created again with fewer partitions.
  ofKnown.catch(() => {});
  const all = await allPartitions(cluster, topic, signal);
  if (all.length < known.length) return await ask(all);
  return (await Promise.all([ofKnown, ask(all.slice(known.length))])).flat();
}
