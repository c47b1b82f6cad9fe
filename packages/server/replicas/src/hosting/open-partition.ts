import type {
  Clock,
  GroupNumber,
  KeyRange,
  KeyValueStore,
  Logger,
  ReplicaIdentity,
} from "@stratalog/base";
import {
  defaultSegmentBytes,
  inheritedSettings,
  isResultsTopic,
  resolveTopicConfig,
  type TopicConfig,
  type TopicImage,
} from "@stratalog/metadata";
import {
  type Deadlines,
  PartitionReplica,
  type PartitionReplicaOptions,
  PartStore,
  ProducerBudget,
  type RackRoutes,
  type StoragePressure,
} from "@stratalog/partition";
import type { QueueOptions, QueuePart } from "@stratalog/queues";
import type { AskCoordinator } from "@stratalog/transactions";
import { defineArchivePart, type ReplicaArchives } from "../archive/replica-archives.ts";
import type { ReplicaCleaning } from "../cleaner/replica-cleaning.ts";
import type { ReplicaIndexes } from "../indexes/replica-indexes.ts";
import { defineQueuePart } from "../queues/topic-queues.ts";
import {
  defineSchedulePart,
  type ScheduleNeighbours,
  type SharedScheduleOptions,
} from "../queues/topic-schedules.ts";
import type { HostedLog, HostedReplica, ReplicaOpener } from "./hosting.ts";
import { segmentRuleOf } from "./segment-rule.ts";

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
  readonly onFatal: PartitionReplicaOptions["onFatal"];
  readonly defaults: LogDefaults;
  readonly limits?: PartitionReplicaOptions["limits"];
  /** Whether the disks of these replicas can take more records, or are busy or full. */
  readonly pressure: (replicas: readonly ReplicaIdentity[]) => StoragePressure;
  readonly recentMigrationMs?: PartitionReplicaOptions["recentMigrationMs"];
  readonly queues: QueueOptions & SharedScheduleOptions;
  readonly indexes: ReplicaIndexes;
  readonly archives: ReplicaArchives;
  /** How a partition asks about a transactional producer. Without it their batches are refused. */
  readonly askCoordinator?: (group: GroupNumber) => AskCoordinator;
  /** Without it leaders serve all readers. */
  readonly racks?: (group: GroupNumber) => RackRoutes;
  /** Without it no replica is compacted. */
  readonly cleaning?: (group: GroupNumber) => ReplicaCleaning;
}

/** Opens replicas of topics with client records. */
export function partitionOpener(options: PartitionOpenerOptions): ReplicaOpener {
  const { defaults, indexes, archives } = options;
  const producerBudget = new ProducerBudget();
  return async (place) => {
    const { group, partition: number } = place.partition;
    let { topic, partition } = place;
    let config = effectiveConfig(topic, defaults);
    const cleaning = options.cleaning?.(group);
    configureLog(place.log, config);
    const replicaOptions = {
      ...fixedOptions(options, place),
      config,
      producerBudget,
      pressure: () => options.pressure(partition.replicas),
      compaction: () => cleaning?.status(),
    };
    const currentTopic = (): TopicImage => topic;
    const { replica, parts } = await PartitionReplica.open(replicaOptions, {
      queues: defineQueuePart(options.queues, number, {
        topic: currentTopic,
        retention: () => config,
      }),
      keys: indexes.definePart(group, currentTopic),
      schedules: defineSchedulePart(options.queues, number, {
        topic: currentTopic,
        isImporting: () => config.isImporting,
        parts: (): ScheduleNeighbours => parts,
      }),
      archive: defineArchivePart(archives, currentTopic, {
        queuePart: (): QueuePart => parts.queues,
        retentionBytes: () => config.retentionBytes,
      }),
    });
    return {
      ...parts,
      ...forwardedCalls(replica),
      queueBackup: parts.queues.backup,
      listener: replica,
      appliedIndex: replica.appliedIndex,
      service: replica,
      leased: replica,
      attach: (raftGroup) => {
        replica.attach(raftGroup);
        cleaning?.update({ replica, keys: parts.keys }, config, partition);
      },
      updateTopic: (changed) => {
        topic = changed;
        partition = changed.partitions[number] ?? partition;
        config = effectiveConfig(changed, defaults);
        configureLog(place.log, config);
        replica.rename(changed.name);
        replica.updateConfig(config);
        cleaning?.update({ replica, keys: parts.keys }, config, partition);
      },
      isCompacted: () => config.compaction !== undefined,
      close: (reason) => {
        cleaning?.close();
        return replica.close(reason);
      },
    };
  };
}

function forwardedCalls(replica: PartitionReplica): Partial<HostedReplica> {
  return {
    admitTransaction: (producerId, opened) => replica.admitTransaction(producerId, opened),
    endTransaction: (producerId, decided) => replica.endTransaction(producerId, decided),
    keepsOverdueRecords: () => replica.keepsOverdueRecords(),
    maintain: (mayExpire) => replica.maintain(mayExpire),
    droppableOffset: () => replica.droppableOffset(),
    forgetBelow: (offset) => replica.forgetBelow(offset),
    snapshotAt: (end) => replica.snapshotAt(end),
    saveSnapshot: () => replica.saveSnapshot(),
  };
}

/** The options of a replica that do not change with its topic. */
function fixedOptions(
  options: PartitionOpenerOptions,
  { topic, partition: { group, partition }, log }: Parameters<ReplicaOpener>[0],
): Omit<PartitionReplicaOptions, "config"> {
  const { clock, deadlines, keyValue, logger, onFatal, limits = {} } = options;
  return {
    topic: topic.name,
    partition,
    log,
    clock,
    deadlines,
    logger,
    onFatal,
    limits,
    askCoordinator: options.askCoordinator?.(group),
    recentMigrationMs: options.recentMigrationMs,
    racks: options.racks?.(group),
    snapshots: { store: keyValue, key: snapshotKey(group) },
  };
}

/** The keys of all partitions' snapshots. "0" is the character after "/". */
export const SNAPSHOT_KEYS: KeyRange = { from: "partition/", to: "partition0" };

/** Key of a partition's snapshot in the key-value store. */
export function snapshotKey(group: GroupNumber): string {
  return `${SNAPSHOT_KEYS.from}${group}`;
}

/** Removes the snapshot of a replica that does not run. */
export function forgetPartition(keyValue: KeyValueStore, group: GroupNumber): Promise<void> {
  return PartStore.forget({ store: keyValue, key: snapshotKey(group) });
}

/** A topic's configuration: its own settings, then those of this broker, then the defaults. */
function effectiveConfig(topic: TopicImage, defaults: LogDefaults): TopicConfig {
  const inherited = inheritedSettings(topic.config, {
    "segment.bytes": String(defaultSegmentBytes(topic.config, defaults.segmentBytes)),
    "segment.ms": String(defaults.segmentMs),
    "retention.ms": String(defaults.retentionMs),
    "retention.bytes": String(defaults.retentionBytes),
    "max.message.bytes": String(defaults.maxMessageBytes),
    ...(isResultsTopic(topic.name) && { "segment.compression.delay.ms": "-1" }),
  });
  return resolveTopicConfig({ ...inherited, ...topic.config });
}

function configureLog(log: HostedLog, config: TopicConfig): void {
  const rule = segmentRuleOf(config);
  log.segmentBytes = rule.segmentBytes;
  log.segmentMs = rule.segmentMs;
  log.smallSegmentMs = rule.smallSegmentMs;
  log.compressionDelayMs = rule.compressionDelayMs;
}
