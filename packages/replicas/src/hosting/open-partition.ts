import type { ArchivePart } from "@stratalog/archive";
import {
  type Clock,
  type GroupNumber,
  type KeyValueStore,
  type Logger,
  present,
  type ReplicaIdentity,
} from "@stratalog/base";
import type { IndexPart } from "@stratalog/key-index";
import {
  defaultSegmentBytes,
  LEVEL,
  resolveTopicConfig,
  type TopicConfig,
  type TopicImage,
} from "@stratalog/metadata";
import {
  type Deadlines,
  type PartContext,
  type PartitionReplicaOptions,
  PartStore,
  type StoragePressure,
} from "@stratalog/partition";
import { openWithQueues, type QueueOptions } from "@stratalog/queues";
import {
  BATCH_RECORDS_MAX,
  COMPRESSIONS,
  FIRST_COMPRESSIONS,
  STORED_RECORDS_MAX,
} from "@stratalog/record-batch";
import type { AskCoordinator } from "@stratalog/transactions";
import {
  archiveSettingsOf,
  newArchivePart,
  type ReplicaArchives,
} from "../archive/replica-archives.ts";
import type { ReplicaCleaning } from "../cleaner/replica-cleaning.ts";
import { indexSettingsOf, type ReplicaIndexes } from "../indexes/replica-indexes.ts";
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
  readonly indexes: ReplicaIndexes;
  readonly archives: ReplicaArchives;
  /** How a partition asks about a transactional producer. Without it their batches are refused. */
  readonly askCoordinator?: (group: GroupNumber) => AskCoordinator;
  /** Without it no replica is compacted. */
  readonly cleaning?: (group: GroupNumber) => ReplicaCleaning;
}

/** Opens replicas of topics with client records. */
export function partitionOpener(options: PartitionOpenerOptions): ReplicaOpener {
  const { defaults, indexes } = options;
  return async (place) => {
    const { group, partition: number } = place.partition;
    let { topic, partition } = place;
    let config = effectiveConfig(topic, defaults);
    const cleaning = options.cleaning?.(group);
    configureLog(place.log, config);
    const { replica, queues, keys, archive } = await openParts(options, place, {
      config,
      pressure: () => options.pressure(partition.replicas),
      compaction: () => cleaning?.status(),
    });
    const updateParts = (): void => {
      queues.update(topicQueuesOf(topic, number), config);
      keys.update(indexSettingsOf(topic));
      archive.update(archiveSettingsOf(topic));
      cleaning?.update({ replica, keys, archive }, config, partition);
    };
    return {
      listener: replica,
      appliedIndex: replica.appliedIndex,
      service: replica,
      queues,
      keys,
      archive,
      attach: (raftGroup) => {
        replica.attach(raftGroup);
        updateParts();
      },
      updateTopic: (changed) => {
        topic = changed;
        partition = changed.partitions[number] ?? partition;
        config = effectiveConfig(changed, defaults);
        configureLog(place.log, config);
        replica.updateConfig(config);
        updateParts();
      },
      maintain: () => {
        queues.maintain();
        indexes.maintain(keys, topic, number);
        archive.maintain();
        replica.maintain();
      },
      settle: (producerId, decided) => replica.settle(producerId, decided),
      droppableOffset: () => replica.droppableOffset(),
      forgetBelow: (offset) => replica.forgetBelow(offset),
      snapshotAt: (end) => replica.snapshotAt(end),
      close: async (reason) => {
        cleaning?.close();
        // Both begin in this turn, so that the replica refuses calls at once.
        await Promise.all([indexes.close(keys, reason), replica.close(reason)]);
      },
    };
  };
}

async function openParts(
  options: PartitionOpenerOptions,
  { topic, partition: { group, partition }, log }: Parameters<ReplicaOpener>[0],
  changing: Pick<PartitionReplicaOptions, "config" | "pressure" | "compaction">,
) {
  const { clock, deadlines, keyValue, logger, featureLevel } = options;
  let part: IndexPart | undefined;
  let archivePart: ArchivePart | undefined;
  const replicaOptions = {
    ...changing,
    topic: topic.name,
    partition,
    log,
    clock,
    deadlines,
    logger,
    compressions: () => (featureLevel() >= LEVEL.kafkaClients ? COMPRESSIONS : FIRST_COMPRESSIONS),
    recordsMax: () =>
      featureLevel() >= LEVEL.largeBatches ? STORED_RECORDS_MAX : BATCH_RECORDS_MAX,
    askCoordinator: options.askCoordinator?.(group),
    snapshots: { store: keyValue, key: snapshotKey(group) },
    parts: [
      (context: PartContext) => (part = options.indexes.newPart(group, context)),
      (context: PartContext): ArchivePart =>
        (archivePart = newArchivePart(options.archives, topic, context, () => queues)),
    ],
  };
  const { replica, queues } = await openWithQueues(replicaOptions, {
    ...options.queues,
    mayMark: () => featureLevel() >= LEVEL.jobMarks,
  });
  const keys = present(part, "the index of an opened replica");
  keys.attach(replica);
  const archive = present(archivePart, "the archive of an opened replica");
  archive.attach(replica);
  return { replica, queues, keys, archive };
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
    "segment.bytes": String(defaultSegmentBytes(topic.config, defaults.segmentBytes)),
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
