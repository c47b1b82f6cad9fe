import { type BrokerId, type GroupNumber, type ReplicaEpoch, replicaNumber } from "@stratalog/base";
import type { LogStore } from "@stratalog/log-store";
import { type PartitionImage, placedReplicas, type TopicConfig } from "@stratalog/metadata";
import type {
  Cleaner,
  CompactionStatus,
  ErasedReplica,
  Eraser,
  PartitionReplica,
} from "@stratalog/partition";
import { mergeSpanMsOf } from "../hosting/segment-rule.ts";

interface CleanedReplica {
  readonly replica: PartitionReplica;
  readonly keys: Pick<ErasedReplica, "findMark">;
}

/** The compaction and erasure of one replica, which follow its topic's settings. */
export interface ReplicaCleaning {
  update(open: CleanedReplica, config: TopicConfig, partition: PartitionImage): void;
  /** Undefined while the topic is not compacted. */
  status(): CompactionStatus | undefined;
  close(): void;
}

/** Connects a replica that is being opened to the broker's cleaner. */
export function replicaCleaning(
  deps: {
    readonly cleaner: Cleaner;
    readonly eraser: Eraser;
    readonly logs: LogStore;
    readonly brokerId: BrokerId;
  },
  group: GroupNumber,
): ReplicaCleaning {
  const { cleaner, eraser, logs, brokerId } = deps;
  const log = logs.openCleaner(group);
  const erasedLog = logs.openEraser(group);
  // The cast is safe: the descriptor was made from the replica's identity.
  const replicaEpoch = logs.view(group).descriptor.replicaEpoch as ReplicaEpoch;
  const self = replicaNumber({ brokerId, replicaEpoch });
  return {
    update: ({ replica, keys }, config, partition) => {
      const { compaction, erasureMs } = config;
      const mergeSpanMs = mergeSpanMsOf(config);
      if (erasureMs !== undefined) {
        const findMark = (fromOffset: number) => keys.findMark(fromOffset);
        eraser.set(group, { withinMs: erasureMs, mergeSpanMs, log: erasedLog, replica, findMark });
      }
      if (compaction === undefined) return cleaner.delete(group);
      const policy = { ...compaction, mergeSpanMs };
      const placed = (): readonly number[] => placedReplicas(partition).map(replicaNumber);
      cleaner.set(group, { self, placed, policy, log, replica });
    },
    status: () => (cleaner.replicas.has(group) ? log.status() : undefined),
    close: () => {
      cleaner.delete(group);
      eraser.delete(group);
    },
  };
}
