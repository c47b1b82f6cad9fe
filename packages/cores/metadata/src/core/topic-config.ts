import { TOPIC_CONFIG } from "./applied-topic-config.ts";
import { ARCHIVE_TOPIC_CONFIG, archiveNumbers, isArchived } from "./archive-topic-config.ts";
import { KEPT_TOPIC_CONFIG } from "./kept-topic-config.ts";
import { checkSetting, type TopicSettingRule } from "./topic-setting-rule.ts";

export { TOPIC_CONFIG } from "./applied-topic-config.ts";
export { allowedValues } from "./topic-setting-rule.ts";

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

/** How far the timestamp of a new record may be from the broker's clock. */
export interface TimestampBounds {
  readonly beforeMaxMs: number;
  readonly afterMaxMs: number;
}

/** All settings of a topic, including defaults. */
export interface TopicConfig {
  /** Milliseconds that records are kept; -1: for ever, as always without the policy "delete". */
  readonly retentionMs: number;
  /** Bytes per partition that are kept; -1: no limit, as always without the policy "delete". */
  readonly retentionBytes: number;
  /** Milliseconds after which archived records leave the disks; -1: only when they are deleted. */
  readonly localRetentionMs: number;
  readonly segmentBytes: number;
  readonly segmentMs: number;
  /** How long a closed segment stays plain. Undefined when segments are not compressed. */
  readonly compressionDelayMs: number | undefined;
  /** Largest batch, after compression. */
  readonly maxMessageBytes: number;
  /** Undefined unless `cleanup.policy` includes "compact". */
  readonly compaction: CompactionConfig | undefined;
  /** The time within which erasure marks are carried out. Undefined for a topic without erasure. */
  readonly erasureMs: number | undefined;
  /** Whether records get the broker's time in place of their producer's. */
  readonly hasLogAppendTime: boolean;
  /** Undefined when every timestamp is accepted. */
  readonly timestampBounds: TimestampBounds | undefined;
  /** An import fills the topic. Nothing else adds or removes records meanwhile. */
  readonly isImporting: boolean;
}

/** Records that leave the disk sooner than this are not worth the CPU time of compression. */
const COMPRESSED_RETENTION_MS_MIN = 86_400_000;

/** Name of a setting that partitions apply. */
export type TopicConfigName = keyof typeof TOPIC_CONFIG;

/** Names of the listed settings that partitions apply, in the order of the table. */
export const TOPIC_CONFIG_NAMES: readonly TopicConfigName[] =
  // The keys of the table are exactly the members of the type.
  (Object.keys(TOPIC_CONFIG) as TopicConfigName[]).filter((name) => {
    return !("isUnlisted" in TOPIC_CONFIG[name]);
  });

const RULES: ReadonlyMap<string, TopicSettingRule> = new Map(
  Object.entries({ ...TOPIC_CONFIG, ...ARCHIVE_TOPIC_CONFIG, ...KEPT_TOPIC_CONFIG }),
);

/** Names of all settings that a topic accepts, sorted. */
export const ALL_TOPIC_SETTINGS: readonly string[] = [...RULES.keys()].toSorted();

/**
 * Names of the settings that Kafka 3 or 4 has too. A further setting of Stratalog's own is unlisted,
 * and so stays out of this list by itself.
 */
export const KAFKA_TOPIC_SETTINGS: readonly string[] = ALL_TOPIC_SETTINGS.filter(
  (name) =>
    RULES.get(name)?.isUnlisted !== true ||
    name in KEPT_TOPIC_CONFIG ||
    name === "message.timestamp.difference.max.ms",
);

/** Names of the settings that have an effect, in the order of their tables. */
export const EFFECTIVE_TOPIC_SETTINGS: readonly string[] = Object.keys({
  ...TOPIC_CONFIG,
  ...ARCHIVE_TOPIC_CONFIG,
});

/** Type, default and meaning of a setting; undefined when there is none of this name. */
export function topicSettingRule(name: string): TopicSettingRule | undefined {
  return RULES.get(name);
}

/** Why there is no setting of this name, or undefined when there is one. */
export function checkTopicSettingName(name: string): string | undefined {
  if (RULES.has(name)) return undefined;
  // The list leaves out the settings that only Kafka's tools need.
  const names = EFFECTIVE_TOPIC_SETTINGS.join(", ");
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
 * Kafka caps the minimum at the number of replicas, so the usual 2 is true of a single replica too,
 * and stays true when that topic grows to three.
 */
export function checkReplicaMinimum(
  overrides: TopicConfigOverrides,
  replicationFactor: number,
): string | undefined {
  const minimum = Number(overrides["min.insync.replicas"] ?? 1);
  const highest = Math.max(2, majorityOf(replicationFactor));
  if (minimum <= highest) return undefined;
  return (
    `min.insync.replicas is at most ${highest} for a replication factor of ${replicationFactor}, ` +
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
  // Neither name is part of the other, so no list is made.
  return topicSetting(overrides, "cleanup.policy").includes(policy);
}

/** What a topic does with the records of its queues. */
export function queueRetention(overrides: TopicConfigOverrides): {
  readonly removesDone: boolean;
  readonly holdMaxBytes: number;
} {
  return {
    removesDone: flagSetting(overrides, "remove.done"),
    holdMaxBytes: numberSetting(overrides, "hold.max.bytes"),
  };
}

/** Whether `index.keys` is set. The index may still be building. */
export function wantsKeyIndex(overrides: TopicConfigOverrides): boolean {
  return flagSetting(overrides, "index.keys");
}

export function isProtected(overrides: TopicConfigOverrides): boolean {
  return flagSetting(overrides, "deletion.protection");
}

export function isImporting(overrides: TopicConfigOverrides): boolean {
  return topicSetting(overrides, "import.source") !== "";
}

/** For how long a topic knows a message id; 0 when it takes none. */
export function idWindowMsOf(overrides: TopicConfigOverrides): number {
  return numberSetting(overrides, "message.id.window.ms");
}

/** The deadline of a topic's erasures; undefined when it has none. */
export function erasureMsOf(overrides: TopicConfigOverrides): number | undefined {
  const withinMs = numberSetting(overrides, "erasure.ms");
  return withinMs < 0 ? undefined : withinMs;
}

/** A pass begins after half of the erasure deadline, so it cannot wait for a longer window. */
export function erasesInWindow(overrides: TopicConfigOverrides): boolean {
  return (erasureMsOf(overrides) ?? Infinity) < 2 * idWindowMsOf(overrides);
}

/** Whether a topic's history may be compressed, on the disks and in the archive. */
export function allowsCompression(overrides: TopicConfigOverrides): boolean {
  return numberSetting(overrides, "segment.compression.delay.ms") >= 0;
}

/** Which setting keeps a topic's segments from being compressed; undefined if none does. */
export function whyUncompressed(overrides: TopicConfigOverrides): string | undefined {
  if (!allowsCompression(overrides)) return "segment.compression.delay.ms is -1";
  if (hasCleanupPolicy(overrides, "compact")) return "the topic is compacted";
  if (!hasCleanupPolicy(overrides, "delete")) return undefined;
  const isShort = (ms: number): boolean => ms >= 0 && ms < COMPRESSED_RETENTION_MS_MIN;
  if (isShort(numberSetting(overrides, "retention.ms"))) return "retention.ms is below one day";
  return isShort(localRetentionMs(overrides)) ? "local.retention.ms is below one day" : undefined;
}

function localRetentionMs(overrides: TopicConfigOverrides): number {
  const staysOnDisk = wantsKeyIndex(overrides) || hasCleanupPolicy(overrides, "compact");
  return isArchived(overrides) && !staysOnDisk ? archiveNumbers(overrides).retentionMs : -1;
}

function compressionDelayMs(overrides: TopicConfigOverrides): number | undefined {
  if (whyUncompressed(overrides) !== undefined) return undefined;
  // An import brings old records, and more of them in ten minutes than a disk may hold plain.
  return isImporting(overrides) ? 0 : numberSetting(overrides, "segment.compression.delay.ms");
}

/** Number of replicas that have every acknowledged record. */
export function majorityOf(replicationFactor: number): number {
  return Math.floor(replicationFactor / 2) + 1;
}

/** A setting's value or default, as text. */
export function topicSetting(overrides: TopicConfigOverrides, name: TopicConfigName): string {
  return overrides[name] ?? String(TOPIC_CONFIG[name].default);
}

function flagSetting(overrides: TopicConfigOverrides, name: TopicConfigName): boolean {
  return topicSetting(overrides, name).trim().toLowerCase() === "true";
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

function timestampBounds(overrides: TopicConfigOverrides): TimestampBounds | undefined {
  const boundMs = (name: TopicConfigName): number => {
    const ownMs = numberSetting(overrides, name);
    if (ownMs < Number.MAX_SAFE_INTEGER) return ownMs;
    return numberSetting(overrides, "message.timestamp.difference.max.ms");
  };
  const beforeMaxMs = boundMs("message.timestamp.before.max.ms");
  const afterMaxMs = boundMs("message.timestamp.after.max.ms");
  const isBounded = Math.min(beforeMaxMs, afterMaxMs) < Number.MAX_SAFE_INTEGER;
  return isBounded ? { beforeMaxMs, afterMaxMs } : undefined;
}

/** All settings of a topic, including defaults. The overrides were validated when they were set. */
export function resolveTopicConfig(overrides: TopicConfigOverrides): TopicConfig {
  const importing = isImporting(overrides);
  const hasRetention = !importing && hasCleanupPolicy(overrides, "delete");
  const isCompacted = !importing && hasCleanupPolicy(overrides, "compact");
  const hasLogAppendTime =
    topicSetting(overrides, "message.timestamp.type").trim() === "LogAppendTime";
  const number = (name: TopicConfigName): number => numberSetting(overrides, name);
  return {
    retentionMs: hasRetention ? number("retention.ms") : -1,
    retentionBytes: hasRetention ? Math.max(-1, number("retention.bytes")) : -1,
    localRetentionMs: localRetentionMs(overrides),
    // Smaller segments would make a file of each write.
    segmentBytes: Math.max(number("segment.bytes"), TOPIC_CONFIG["segment.bytes"].min),
    segmentMs: Math.max(number("segment.ms"), TOPIC_CONFIG["segment.ms"].min),
    compressionDelayMs: compressionDelayMs(overrides),
    // A larger batch could be stored, but the SDK could not read it.
    maxMessageBytes: Math.min(number("max.message.bytes"), TOPIC_CONFIG["max.message.bytes"].max),
    compaction: isCompacted ? compactionConfig(overrides) : undefined,
    erasureMs: erasureMsOf(overrides),
    hasLogAppendTime,
    timestampBounds: hasLogAppendTime ? undefined : timestampBounds(overrides),
    isImporting: importing,
  };
}

/** Whether a topic has no setting of its own that asks to forget old records. */
export function keepsEveryRecord(own: TopicConfigOverrides): boolean {
  if (hasCleanupPolicy(own, "compact")) return false;
  const { retentionMs, retentionBytes } = resolveTopicConfig(own);
  // Kafka's tools write the largest number for "no limit".
  return [retentionMs, retentionBytes].every((max) => max < 0 || max === Number.MAX_SAFE_INTEGER);
}
