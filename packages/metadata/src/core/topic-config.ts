import { KEPT_TOPIC_CONFIG } from "./kept-topic-config.ts";
import { checkSetting, LONG_MAX, type TopicSettingRule } from "./topic-setting-rule.ts";

/**
 * Settings of a topic. Names follow Kafka's. Values are texts, as users write them. Only values
 * that were set are stored, so a new default applies to all topics that did not set one.
 */

/** Settings that were set, by name. */
export type TopicConfigOverrides = Readonly<Record<string, string>>;

/** When a topic is compacted, and how long its tombstones stay. */
export interface CompactionConfig {
  /** Records younger than this are not compacted. */
  readonly minLagMs: number;
  /** A record that has waited this long starts a compaction, whatever the dirty ratio. */
  readonly maxLagMs: number;
  /** How long a tombstone stays after the first compaction that covered it. */
  readonly deleteRetentionMs: number;
  /** Share of uncompacted bytes from which a partition is compacted. */
  readonly minDirtyRatio: number;
}

/** All settings of a topic, including defaults. */
export interface TopicConfig {
  /** Milliseconds that records are kept; -1: for ever, as always without the policy "delete". */
  readonly retentionMs: number;
  /** Bytes per partition that are kept; -1: no limit, as always without the policy "delete". */
  readonly retentionBytes: number;
  readonly segmentBytes: number;
  readonly segmentMs: number;
  /** Largest batch, after compression. */
  readonly maxMessageBytes: number;
  readonly compressionType: "producer";
  /** Undefined unless `cleanup.policy` includes "compact". */
  readonly compaction: CompactionConfig | undefined;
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
    choices: ["delete", "compact"],
    meaning:
      "delete: old segments go by age or size, when a retention is set. compact: the last record " +
      "of each key stays, and retention does not apply. compact,delete: both remove records.",
  },
  "min.compaction.lag.ms": {
    kind: "number",
    type: "long",
    default: 0,
    min: 0,
    max: Number.MAX_SAFE_INTEGER,
    meaning: "Age in milliseconds below which a record is not compacted.",
  },
  "max.compaction.lag.ms": {
    kind: "number",
    type: "long",
    default: LONG_MAX,
    min: 1,
    max: Number.MAX_SAFE_INTEGER,
    meaning: "Age in milliseconds at which an uncompacted record starts a compaction.",
  },
  "delete.retention.ms": {
    kind: "number",
    type: "long",
    default: 86_400_000,
    min: 0,
    max: Number.MAX_SAFE_INTEGER,
    meaning: "Milliseconds that a tombstone stays after its first compaction.",
  },
  "min.cleanable.dirty.ratio": {
    kind: "number",
    type: "double",
    default: 0.5,
    min: 0,
    max: 1,
    meaning: "Share of uncompacted bytes from which a partition is compacted.",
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

/** Why the two lags of compaction contradict each other; undefined when they do not. */
export function checkCompactionLags(overrides: TopicConfigOverrides): string | undefined {
  const { minLagMs, maxLagMs } = compactionConfig(overrides);
  if (minLagMs <= maxLagMs) return undefined;
  return `min.compaction.lag.ms (${minLagMs}) must not exceed max.compaction.lag.ms (${maxLagMs})`;
}

/** Whether a topic's `cleanup.policy` includes `policy`. */
export function hasCleanupPolicy(
  overrides: TopicConfigOverrides,
  policy: "compact" | "delete",
): boolean {
  // Producers ask for each batch. Neither name is part of the other, so no list is made.
  return topicSetting(overrides, "cleanup.policy").includes(policy);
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
  return Math.min(Number(topicSetting(overrides, name)), Number.MAX_SAFE_INTEGER);
}

function compactionConfig(overrides: TopicConfigOverrides): CompactionConfig {
  return {
    minLagMs: numberSetting(overrides, "min.compaction.lag.ms"),
    maxLagMs: numberSetting(overrides, "max.compaction.lag.ms"),
    deleteRetentionMs: numberSetting(overrides, "delete.retention.ms"),
    minDirtyRatio: numberSetting(overrides, "min.cleanable.dirty.ratio"),
  };
}

/**
 * All settings of a topic, including defaults. The overrides were validated when they were set.
 * Called by `open-partition.ts` (broker).
 */
export function resolveTopicConfig(overrides: TopicConfigOverrides): TopicConfig {
  const hasRetention = hasCleanupPolicy(overrides, "delete");
  return {
    retentionMs: hasRetention ? numberSetting(overrides, "retention.ms") : -1,
    retentionBytes: hasRetention ? numberSetting(overrides, "retention.bytes") : -1,
    segmentBytes: numberSetting(overrides, "segment.bytes"),
    segmentMs: numberSetting(overrides, "segment.ms"),
    maxMessageBytes: numberSetting(overrides, "max.message.bytes"),
    compressionType: "producer",
    compaction: hasCleanupPolicy(overrides, "compact") ? compactionConfig(overrides) : undefined,
    messageTimestampType: "CreateTime",
  };
}
