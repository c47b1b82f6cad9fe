import { KEPT_TOPIC_CONFIG } from "./kept-topic-config.ts";
import { checkSetting, type TopicSettingRule } from "./topic-setting-rule.ts";

/**
 * Settings of a topic. Names follow Kafka's. Values are texts, as users write them. Only values
 * that were set are stored, so a new default applies to all topics that did not set one.
 */

/** Settings that were set, by name. */
export type TopicConfigOverrides = Readonly<Record<string, string>>;

/** All settings of a topic, including defaults. */
export interface TopicConfig {
  /** Milliseconds that records are kept; -1: for ever. */
  readonly retentionMs: number;
  /** Bytes per partition that are kept; -1: no limit. */
  readonly retentionBytes: number;
  readonly segmentBytes: number;
  readonly segmentMs: number;
  /** Largest batch, after compression. */
  readonly maxMessageBytes: number;
  readonly compressionType: "producer";
  readonly cleanupPolicy: "delete";
  readonly messageTimestampType: "CreateTime";
}

const YEARS_100_MS = 3_155_760_000_000;
const MIB = 1_048_576;

/** The settings that partitions apply, with default, limits and meaning. */
export const TOPIC_CONFIG = {
  "retention.ms": {
    kind: "number",
    type: "long",
    default: -1,
    min: 0,
    max: YEARS_100_MS,
    unlimited: -1,
    meaning: "Milliseconds that records are kept; -1 keeps them for ever.",
  },
  "retention.bytes": {
    kind: "number",
    type: "long",
    default: -1,
    min: 0,
    max: Number.MAX_SAFE_INTEGER,
    unlimited: -1,
    meaning: "Bytes per partition that are kept; -1 sets no limit.",
  },
  "segment.bytes": {
    kind: "number",
    type: "integer",
    default: 1024 * MIB,
    min: 16_384,
    max: 2_147_483_647,
    meaning: "Size at which a partition begins another segment file.",
  },
  "segment.ms": {
    kind: "number",
    type: "long",
    default: 604_800_000,
    min: 1_000,
    max: YEARS_100_MS,
    meaning: "Age in milliseconds at which a partition begins another segment file.",
  },
  "max.message.bytes": {
    kind: "number",
    type: "integer",
    default: MIB,
    min: 1_024,
    max: 16 * MIB,
    meaning: "Largest record batch that is accepted, after compression.",
  },
  "compression.type": {
    kind: "choice",
    type: "text",
    default: "producer",
    choices: ["producer"],
    because: "brokers do not compress batches again",
    meaning: "producer: batches are kept as the producer compressed them.",
  },
  "cleanup.policy": {
    kind: "choice",
    type: "list",
    default: "delete",
    choices: ["delete"],
    because: "compaction by key is not available yet",
    meaning: "delete: old segments go by age or size, when a retention is set.",
  },
  "message.timestamp.type": {
    kind: "choice",
    type: "text",
    default: "CreateTime",
    choices: ["CreateTime"],
    because: "brokers do not change the timestamps of records",
    meaning: "CreateTime: records carry the producer's time.",
  },
} as const satisfies Record<string, TopicSettingRule>;

/** Name of a setting that partitions apply. */
export type TopicConfigName = keyof typeof TOPIC_CONFIG;

/** Names of the settings that partitions apply, in the order of the table. */
export const TOPIC_CONFIG_NAMES: readonly TopicConfigName[] = Object.keys(
  TOPIC_CONFIG,
  // The keys of the table are exactly the members of the type.
) as TopicConfigName[];

const RULES: ReadonlyMap<string, TopicSettingRule> = new Map(
  Object.entries({ ...TOPIC_CONFIG, ...KEPT_TOPIC_CONFIG }),
);

/** Names of all settings that a topic accepts, sorted. */
export const ALL_TOPIC_SETTINGS: readonly string[] = [...RULES.keys()].toSorted();

/** Type, default and meaning of a setting; undefined when there is none of this name. */
export function topicSettingRule(name: string): TopicSettingRule | undefined {
  return RULES.get(name);
}

/**
 * Why there is no setting of this name, or undefined when there is one. Used by
 * `TopicConfigService` (services).
 */
export function checkTopicSettingName(name: string): string | undefined {
  if (RULES.has(name)) return undefined;
  // The list leaves out the settings that only Kafka's tools need: it would be three times as long.
  const names = TOPIC_CONFIG_NAMES.join(", ");
  return `unknown topic configuration "${name}"; settings with an effect: ${names}`;
}

/** Why a setting is invalid, or undefined when it is valid. */
export function checkTopicSetting(name: string, value: string): string | undefined {
  const rule = RULES.get(name);
  return rule === undefined ? checkTopicSettingName(name) : checkSetting(name, rule, value);
}

/**
 * Why `min.insync.replicas` is too high for this replication factor; undefined when it is not. A
 * record is acknowledged once a majority of the replicas has it, so no more can be guaranteed.
 */
export function checkReplicaMinimum(
  overrides: TopicConfigOverrides,
  replicationFactor: number,
): string | undefined {
  const minimum = Number(overrides["min.insync.replicas"] ?? 1);
  const majority = majorityOf(replicationFactor);
  if (minimum <= majority) return undefined;
  return (
    `min.insync.replicas is at most ${majority} for a replication factor of ${replicationFactor}, ` +
    `not ${minimum}: records are acknowledged when a majority of the replicas has them`
  );
}

/** Number of replicas that have every acknowledged record. */
export function majorityOf(replicationFactor: number): number {
  return Math.floor(replicationFactor / 2) + 1;
}

/** A setting's value or default, as text. */
export function topicSetting(overrides: TopicConfigOverrides, name: TopicConfigName): string {
  return overrides[name] ?? String(TOPIC_CONFIG[name].default);
}

function numberSetting(overrides: TopicConfigOverrides, name: TopicConfigName): number {
  return Number(topicSetting(overrides, name));
}

/**
 * All settings of a topic, including defaults. The overrides were validated when they were set.
 * Called by `open-partition.ts` (broker).
 */
export function resolveTopicConfig(overrides: TopicConfigOverrides): TopicConfig {
  return {
    retentionMs: numberSetting(overrides, "retention.ms"),
    retentionBytes: numberSetting(overrides, "retention.bytes"),
    segmentBytes: numberSetting(overrides, "segment.bytes"),
    segmentMs: numberSetting(overrides, "segment.ms"),
    maxMessageBytes: numberSetting(overrides, "max.message.bytes"),
    compressionType: "producer",
    cleanupPolicy: "delete",
    messageTimestampType: "CreateTime",
  };
}
