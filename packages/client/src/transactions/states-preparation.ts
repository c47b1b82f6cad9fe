import type { Cluster } from "../connection/cluster.ts";
import { hasUsedStates } from "./state-loader.ts";
import { createStatesTopic } from "./states-topic.ts";

/**
 * Creates the topic of the states at a group's first run, before the member joins. A view of the
 * states would otherwise miss the topic for as long as the member waits for partitions.
 *
 * It never rejects: the load of a partition tries again, and reports what is wrong.
 */
export async function prepareStatesTopic(
  cluster: Cluster,
  plan: { readonly group: string; readonly topic: string; readonly inputTopics: readonly string[] },
  signal: AbortSignal,
): Promise<void> {
  const { group, topic, inputTopics } = plan;
  const prepare = async (): Promise<void> => {
    await cluster.refresh([topic, ...inputTopics], signal);
    if (cluster.cache.topic(topic) !== undefined) return;
    const inputs = inputTopics.map((name) => cluster.cache.topic(name));
    const partitions = inputs[0]?.leaders.length ?? 0;
    // The restore of an input may yet bring back the group's offsets.
    if (!inputs.every((each) => each?.leaders.length === partitions && !each.isRestoring)) return;
    // The name must stay free for a deleted topic that has the group's states.
    if (await hasUsedStates(cluster, group, signal)) return;
    await createStatesTopic(cluster, { name: topic, partitions }, signal);
  };
  await Promise.allSettled([cluster.waits.whileCreating(topic, prepare)]);
}
