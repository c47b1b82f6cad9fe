import { type BrokerId, type GroupNumber, type ReplicaEpoch, replicaNumber } from "@stratalog/base";
import type { LogStore } from "@stratalog/log-store";
import { type PartitionImage, placedReplicas, type TopicConfig } from "@stratalog/metadata";
import type { Cleaner, CompactionStatus, PartitionReplica } from "@stratalog/partition";

/** The compaction of one replica, which follows its topic's settings. */
export interface ReplicaCleaning {
  update(replica: PartitionReplica, config: TopicConfig, partition: PartitionImage): void;
  /** Undefined while the topic is not compacted. */
  status(): CompactionStatus | undefined;
  close(): void;
}

/** Connects a replica that is being opened to the broker's cleaner. */
export function replicaCleaning(
  parts: { readonly cleaner: Cleaner; readonly logs: LogStore; readonly brokerId: BrokerId },
  group: GroupNumber,
): ReplicaCleaning {
  const { cleaner, logs, brokerId } = parts;
  const log = logs.openCleaner(group);
  // The cast is safe: the descriptor was made from the replica's identity.
  const replicaEpoch = logs.view(group).descriptor.replicaEpoch as ReplicaEpoch;
  const self = replicaNumber({ brokerId, replicaEpoch });
  return {
    update: (replica, { compaction, retentionMs, segmentMs }, partition) => {
      if (compaction === undefined) return cleaner.delete(group);
      const mergeSpanMs = retentionMs < 0 ? Infinity : Math.min(segmentMs, retentionMs);
      const policy = { ...compaction, mergeSpanMs };
      const placed = (): readonly number[] => placedReplicas(partition).map(replicaNumber);
      cleaner.set(group, { self, placed, policy, log, replica });
    },
    status: () => (cleaner.replicas.has(group) ? log.status() : undefined),
    close: () => cleaner.delete(group),
  };
}
