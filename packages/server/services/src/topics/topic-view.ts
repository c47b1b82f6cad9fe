import type { BrokerId, TopicId } from "@stratalog/base";
import {
  brokersOf,
  type ChangeReason,
  defaultSegmentBytes,
  hasDefaultBackup,
  inheritedSettings,
  isResultsTopic,
  keyIndexState,
  type KeyIndexState,
  type MisplacedKeyImage,
  type PartitionImage,
  placedReplicas,
  type SettingHistory,
  TOPIC_CONFIG_NAMES,
  type TopicConfigOverrides,
  type TopicImage,
  topicSettingRule,
  whyUncompressed,
  withoutDefaultBackup,
} from "@stratalog/metadata";
import type { GroupLeader, Leaders } from "../ports/cluster.ts";

/** A partition as clients see it. */
export interface PartitionView {
  readonly partition: number;
  /** Leader of the partition's Raft group. Undefined while this broker knows none. */
  readonly leader: GroupLeader | undefined;
  /**
   * The brokers that hold a replica, the preferred leader first. During a move it lists both the
   * old and the new brokers, since any of them may lead.
   */
  readonly replicaIds: readonly BrokerId[];
  readonly move?: PartitionMove;
}

/** A change of a partition's replicas that is under way. */
interface PartitionMove {
  readonly reason: ChangeReason;
  readonly beforeIds: readonly BrokerId[];
  readonly afterIds: readonly BrokerId[];
}

/** One setting of a topic, and whether it was set on the topic or is a default. */
interface TopicSetting {
  readonly name: string;
  readonly value: string;
  readonly source: "default" | "topic";
}

/** Description of a topic. */
export interface TopicDetails {
  readonly name: string;
  /** Undefined when the topic was only checked and not created. */
  readonly topicId?: TopicId;
  readonly isInternal: boolean;
  readonly replicationFactor: number;
  readonly growsWithCluster?: boolean | undefined;
  readonly partitions: readonly PartitionView[];
  readonly config: readonly TopicSetting[];
  /** With the default in place of each value that was not set. */
  readonly settingHistory?: SettingHistory | undefined;
  readonly keyIndex?: KeyIndexState;
  /** Why the key index has failed. */
  readonly misplacedKey?: MisplacedKeyImage | undefined;
  /** Why its closed segments are not compressed. */
  readonly uncompressedReason?: string | undefined;
}

/** A partition with its leader, as this broker knows it. */
export function partitionView(
  partition: PartitionImage,
  leader: GroupLeader | undefined,
): PartitionView {
  // `wanted` is the target of a move under way. `replicas` stays the old set until the move ends.
  const { replicas, wanted } = partition;
  const view = { partition: partition.partition, leader, replicaIds: holdersOf(partition) };
  if (wanted === undefined) return view;
  const move = {
    reason: wanted.reason,
    beforeIds: brokersOf(replicas),
    afterIds: brokersOf(wanted.replicas),
  };
  return { ...view, move };
}

/**
 * The brokers that hold a replica of a partition, each once. During a move the "placed" replicas
 * include both the old and the new ones, and two of those can be on the same broker.
 */
export function holdersOf(partition: PartitionImage): readonly BrokerId[] {
  const brokers = brokersOf(placedReplicas(partition));
  return partition.wanted === undefined ? brokers : [...new Set(brokers)];
}

/** Whether a topic belongs to the cluster itself. */
export function isInternal(topic: TopicImage): boolean {
  return topic.kind !== "clients" || isResultsTopic(topic.name);
}

/** Describes a topic. The broker's defaults override the built-in ones. */
export function describeTopic(
  topic: TopicImage,
  leaders: Leaders,
  brokerDefaults: TopicConfigOverrides,
): TopicDetails {
  const defaults = inheritedSettings(topic.config, brokerDefaults);
  return {
    name: topic.name,
    topicId: topic.topicId,
    isInternal: isInternal(topic),
    replicationFactor: topic.replicationFactor,
    growsWithCluster: topic.growsWithCluster,
    partitions: topic.partitions.map((partition) => {
      return partitionView(partition, leaders.currentLeaderOf(partition.group));
    }),
    config: [...TOPIC_CONFIG_NAMES, ...keptSettingsOf(topic)].map((name) => {
      const set = topic.config[name];
      const value = set ?? defaultOf(topic.config, name, defaults[name]);
      return { name, value, source: set === undefined ? "default" : "topic" };
    }),
    settingHistory: historyWithDefaults(topic, defaults),
    keyIndex: keyIndexState(topic),
    misplacedKey: topic.keyIndexBuild?.misplaced,
    uncompressedReason: uncompressedReason(topic, defaults),
  };
}

function historyWithDefaults(
  { config, settingHistory: history }: TopicImage,
  defaults: TopicConfigOverrides,
): SettingHistory | undefined {
  if (history === undefined) return undefined;
  const settings = history.settings.map(({ name, values, hasMore }) => {
    const shown = values.map((value) => value || defaultOf(config, name, defaults[name]));
    return { name, values: [...new Set(shown)], hasMore };
  });
  return { ...history, settings };
}

function uncompressedReason(topic: TopicImage, defaults: TopicConfigOverrides): string | undefined {
  if (isInternal(topic)) return "the topic is internal";
  return whyUncompressed({ ...defaults, ...topic.config });
}

/** The value of a setting that a topic does not set: the broker's, or else the built-in one. */
export function defaultOf(config: TopicConfigOverrides, name: string, onBroker?: string): string {
  if (name === "remote.storage.enable") return String(hasDefaultBackup(config));
  const value = onBroker ?? String(topicSettingRule(name)?.default);
  return name === "segment.bytes" ? String(defaultSegmentBytes(config, Number(value))) : value;
}

/** The settings that are shown only when they are set on a topic, or turned on by default. */
function keptSettingsOf(topic: TopicImage): readonly string[] {
  const applied: readonly string[] = TOPIC_CONFIG_NAMES;
  const own = Object.keys(withoutDefaultBackup(topic.config));
  const ofDefault = hasDefaultBackup(topic.config) ? ["remote.storage.enable"] : [];
  return [...ofDefault, ...own.filter((name) => !applied.includes(name))];
}
