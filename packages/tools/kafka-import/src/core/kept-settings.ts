import {
  ARCHIVE_TOPIC_CONFIG,
  checkReplicaMinimum,
  checkTopicSetting,
  HISTORY_SETTINGS,
  TOPIC_CONFIG,
  topicSettingRule,
} from "@stratalog/metadata";
import type { SourceSetting } from "./source-info.ts";

/** The setting that marks a topic as being imported, and identifies its source. */
export const SOURCE_SETTING = "import.source";

/** What becomes of a topic's settings. */
export interface KeptSettings {
  /** The settings of the new topic. */
  readonly config: Readonly<Record<string, string>>;
  /** The settings that are left out, or that behave differently in the target. */
  readonly differences: readonly SettingDifference[];
}

/** A setting of the source that does not have the same effect in the target. */
export interface SettingDifference {
  readonly name: string;
  readonly value: string;
  readonly reason: string;
}

type Setting = Pick<SourceSetting, "name" | "value">;

interface SettingDecision {
  readonly isKept: boolean;
  readonly reason?: string | undefined;
}

/**
 * These are copied even at their defaults, because the target's defaults could delete or refuse
 * records.
 */
const ALWAYS_KEPT = new Set(["retention.ms", "retention.bytes", "max.message.bytes"]);
/**
 * Stratalog's own settings that depend on state which an import does not copy, or that would keep it
 * from following the source's deletions.
 */
const SET_AFTERWARDS = [
  "index.keys",
  "message.id.window.ms",
  "erasure.ms",
  "remove.done",
  "deletion.protection",
];
/** Erasure needs a key index that is ready, and an earlier protection would refuse erasure. */
const SET_LAST = new Set(["erasure.ms", "deletion.protection"]);

/**
 * Chooses the settings that make the new topic behave like its source, including inherited ones.
 */
export function keptSettings(
  settings: readonly SourceSetting[],
  replicationFactor: number,
): KeptSettings {
  const config: Record<string, string> = {};
  const differences: SettingDifference[] = [];
  for (const setting of settings.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
    const { name, value } = setting;
    const { isKept, reason } = decideSetting(setting, replicationFactor);
    if (isKept) config[name] = value;
    if (reason !== undefined) differences.push({ name, value, reason });
  }
  return { config, differences };
}

/** The settings that an import leaves for afterwards and its topic still lacks, as two changes. */
export function missingSettings(
  source: readonly Setting[],
  target: readonly Setting[],
): { readonly opening: KeptSettings["config"]; readonly withErasure?: KeptSettings["config"] } {
  const turnedOn = (settings: readonly Setting[], name: string): Setting | undefined => {
    const off = String(topicSettingRule(name)?.default);
    return settings.find((each) => each.name === name && each.value.trim().toLowerCase() !== off);
  };
  const missing = SET_AFTERWARDS.flatMap((name) => {
    const wanted = turnedOn(source, name);
    return wanted && !turnedOn(target, name) ? [[name, wanted.value.trim()] as const] : [];
  });
  if (!missing.some(([name]) => name === "erasure.ms")) {
    return { opening: Object.fromEntries(missing) };
  }
  return {
    opening: Object.fromEntries(missing.filter(([name]) => !SET_LAST.has(name))),
    withErasure: Object.fromEntries(missing.filter(([name]) => SET_LAST.has(name))),
  };
}

function decideSetting(
  { name, value, origin }: SourceSetting,
  replicationFactor: number,
): SettingDecision {
  const rule = topicSettingRule(name);
  const isDefault = rule === undefined ? origin === "default" : value === String(rule.default);
  if (HISTORY_SETTINGS.has(name)) return { isKept: false };
  if (isDefault && !ALWAYS_KEPT.has(name)) return { isKept: false };
  // Kafka's default is one day, after which the readers of the copy would stop at a tombstone.
  if (name === "delete.retention.ms" && origin === "default") return { isKept: false };
  if (rule === undefined) return leftOut("there is no such setting here");
  if (name in ARCHIVE_TOPIC_CONFIG)
    return leftOut("tiered storage is configured separately in this cluster");
  if (SET_AFTERWARDS.includes(name)) return { isKept: false, reason: "off until `finish` sets it" };
  if (name.endsWith(".throttled.replicas")) return leftOut("it names brokers of the source");
  const problem =
    checkTopicSetting(name, value) ?? checkReplicaMinimum({ [name]: value }, replicationFactor);
  if (problem !== undefined) return leftOut(problem);
  return { isKept: name in TOPIC_CONFIG || origin === "topic", reason: otherEffect(name, value) };
}

function leftOut(why: string): SettingDecision {
  return { isKept: false, reason: `left out: ${why}` };
}

function otherEffect(name: string, value: string): string | undefined {
  const largestBytes = TOPIC_CONFIG["max.message.bytes"].max;
  switch (name) {
    case "max.message.bytes":
      return Number(value) > largestBytes ? `acts as ${largestBytes}` : undefined;
    case "compression.type":
      return "no effect: batches stay as their producer compressed them";
    case "unclean.leader.election.enable":
      return "no effect: only a replica with every acknowledged record can lead";
    default:
      return undefined;
  }
}
