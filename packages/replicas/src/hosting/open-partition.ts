import type { Clock, GroupNumber, KeyValueStore, Logger, ReplicaIdentity } from "@stratalog/base";
import { LEVEL, resolveTopicConfig, type TopicConfig, type TopicImage } from "@stratalog/metadata";
import { type Deadlines, PartStore, type StoragePressure } from "@stratalog/partition";
import { openWithQueues, type QueueOptions } from "@stratalog/queues";
import {
  BATCH_RECORDS_MAX,
  COMPRESSIONS,
  FIRST_COMPRESSIONS,
  STORED_RECORDS_MAX,
} from "@stratalog/record-batch";
import type { AskCoordinator } from "@stratalog/transactions";
import type { ReplicaCleaning } from "../cleaner/replica-cleaning.ts";
import { topicQueuesOf } from "../queues/topic-queues.ts";
import type { HostedLog, ReplicaOpener } from "./hosting.ts";

/** A very short `max.compaction.lag.ms` must not make a file of each write. */
const LAG_SEGMENT_MS_MIN = 1_000;

/** This broker's settings for topics that do not set their own. */
interface LogDefaults {
  readonly segmentBytes: number;
  readonly segmentMs: number;
  /** -1: no limit. */
  readonly retentionMs: number;
  /** -1: no limit. */
  readonly retentionBytes: number;
  readonly maxMessageBytes: number;
}

export interface PartitionOpenerOptions {
  readonly clock: Clock;
  readonly deadlines: Deadlines;
  readonly keyValue: KeyValueStore;
  readonly logger: Logger;
  readonly defaults: LogDefaults;
  /** Whether the disks of these replicas can take more records, or are busy or full. */
  readonly pressure: (replicas: readonly ReplicaIdentity[]) => StoragePressure;
  /** The cluster's feature level now. */
  readonly featureLevel: () => number;
  readonly queues: QueueOptions;
  /** How a partition asks about a transactional producer. Without it their batches are refused. */
  readonly askCoordinator?: (group: GroupNumber) => AskCoordinator;
  /** Without it no replica is compacted. */
  readonly cleaning?: (group: GroupNumber) => ReplicaCleaning;
}

/** Opens replicas of topics with client records. */
export function partitionOpener(options: PartitionOpenerOptions): ReplicaOpener {
  const { clock, deadlines, keyValue, logger, defaults, pressure, featureLevel } = options;
  return async ({ topic, partition, log }) => {
    const config = effectiveConfig(topic, defaults);
    let current = partition;
    const cleaning = options.cleaning?.(partition.group);
    configureLog(log, config);
    const replicaOptions = {
      topic: topic.name,
      partition: partition.partition,
      log,
      clock,
      deadlines,
      logger,
      config,
      pressure: () => pressure(current.replicas),
      compaction: () => cleaning?.status(),
      compressions: () =>
        featureLevel() >= LEVEL.kafkaClients ? COMPRESSIONS : FIRST_COMPRESSIONS,
      recordsMax: () =>
        featureLevel() >= LEVEL.largeBatches ? STORED_RECORDS_MAX : BATCH_RECORDS_MAX,
      askCoordinator: options.askCoordinator?.(partition.group),
      snapshots: { store: keyValue, key: snapshotKey(partition.group) },
    };
    const { replica, queues } = await openWithQueues(replicaOptions, options.queues);
    return {
      listener: replica,
      appliedIndex: replica.appliedIndex,
      service: replica,
      queues,
      attach: (group) => {
        replica.attach(group);
        queues.update(topicQueuesOf(topic, partition.partition), config);
        cleaning?.update(replica, config, current);
      },
      updateTopic: (changed) => {
        current = changed.partitions[partition.partition] ?? current;
        const next = effectiveConfig(changed, defaults);
        configureLog(log, next);
        replica.updateConfig(next);
        queues.update(topicQueuesOf(changed, partition.partition), next);
        cleaning?.update(replica, next, current);
      },
      maintain: () => {
        queues.maintain();
        replica.maintain();
      },
      settle: (producerId, decided) => replica.settle(producerId, decided),
      forgetBelow: (offset) => replica.forgetBelow(offset),
      snapshotAt: (end) => replica.snapshotAt(end),
      close: (reason) => {
        cleaning?.close();
        return replica.close(reason);
      },
    };
  };
}

/** Key of a partition's snapshot in the key-value store. */
export function snapshotKey(group: GroupNumber): string {
  return `partition/${group}`;
}

/** Removes the snapshot of a replica that does not run. */
export function forgetPartition(keyValue: KeyValueStore, group: GroupNumber): Promise<void> {
  return PartStore.forget({ store: keyValue, key: snapshotKey(group) });
}

/** A topic's configuration: its own settings, then those of this broker, then the defaults. */
function effectiveConfig(topic: TopicImage, defaults: LogDefaults): TopicConfig {
  return resolveTopicConfig({
    "segment.bytes": String(defaults.segmentBytes),
    "segment.ms": String(defaults.segmentMs),
    "retention.ms": String(defaults.retentionMs),
    "retention.bytes": String(defaults.retentionBytes),
    "max.message.bytes": String(defaults.maxMessageBytes),
    ...topic.config,
  });
}

function configureLog(log: HostedLog, config: TopicConfig): void {
  log.segmentBytes = config.segmentBytes;
  // The cleaner seals an overdue segment only between two writes, which a busy log may never allow.
  const lagMs = Math.max(LAG_SEGMENT_MS_MIN, config.compaction?.maxLagMs ?? Infinity);
  log.segmentMs = Math.min(config.segmentMs, lagMs);
}
