import type { BrokerId } from "@stratalog/base";
import type { LedPartition } from "@stratalog/services";
import { followerProgress } from "./follower-progress.ts";
import type { RunningReplica } from "./hosting.ts";

/**
 * Progress of the followers of a replica; undefined when it does not lead, or its topic is deleted. `isUp` tells whether a
 * broker is connected.
 */
export function ledPartition(
  { wanted, group }: Pick<RunningReplica, "wanted" | "group">,
  isUp: (broker: BrokerId) => boolean,
): LedPartition | undefined {
  const { topic, partition } = wanted;
  if (group.role !== "leader" || topic.kind !== "clients") return undefined;
  if (topic.deletion !== undefined) return undefined;
  const status = group.status();
  const followers = followerProgress({ self: group.self, status: () => status }, isUp);
  return {
    topic: topic.name,
    partition: partition.partition,
    term: group.term,
    commitIndex: status.commit,
    lastIndex: status.lastIndex,
    followers,
  };
}
