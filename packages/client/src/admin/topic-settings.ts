import { CodedError } from "@stratalog/base";
import type { NewTopic } from "./admin-types.ts";

const DEDUPLICATION_WINDOW_MS = 24 * 60 * 60 * 1_000;

/** A setting that a typed option of `createTopic` stands for. */
type TypedSetting = readonly [option: string, name: string, value: boolean | number | undefined];

/** One setting of a topic, as it is sent. */
export interface SettingEntry {
  readonly name: string;
  readonly value: string;
}

/** Settings as strings for the wire. JavaScript programs may also pass numbers and booleans. */
function settingEntries(
  config: Readonly<Record<string, string>> | undefined,
): readonly SettingEntry[] {
  return Object.entries(config ?? {}).map(([name, value]: [string, unknown]) => {
    if (typeof value === "string") return { name, value };
    if (typeof value === "number" || typeof value === "boolean") return { name, value: `${value}` };
    throw new CodedError("INVALID_REQUEST", `config: ${name} has no value; pass a string`);
  });
}

/** The settings of a new topic: its `config` and its typed options, which must not contradict it. */
export function newTopicSettings(topic: NewTopic, owner = "createTopic"): readonly SettingEntry[] {
  const entries = [...settingEntries(topic.config)];
  for (const [option, name, value] of typedSettings(topic)) {
    if (value === undefined) continue;
    const given = entries.find((entry) => entry.name === name);
    if (given === undefined) entries.push({ name, value: `${value}` });
    else if (normalForm(given.value) !== `${value}`) {
      throw new CodedError(
        "INVALID_CONFIG",
        `${owner}: ${option} means "${name}": "${value}", but config sets it to ` +
          `"${given.value}"; set only one of the two`,
      );
    }
  }
  return entries;
}

/** Each typed option with its setting. The value is undefined if the topic leaves the option out. */
export function typedSettings(topic: NewTopic): readonly TypedSetting[] {
  const { keyIndex, deduplication, removeDone, tieredStorage } = topic;
  const tiers = typeof tieredStorage === "object" ? tieredStorage : {};
  return [
    ["keyIndex", "index.keys", keyIndex],
    ["erasure.withinMs", "erasure.ms", topic.erasure?.withinMs],
    ["deduplication", "message.id.window.ms", windowMsOf(deduplication)],
    ["removeDone", "remove.done", removeDone],
    ["deletionProtection", "deletion.protection", topic.deletionProtection],
    ["tieredStorage", "remote.storage.enable", typeof tieredStorage === "object" || tieredStorage],
    ["tieredStorage.localRetentionMs", "local.retention.ms", tiers.localRetentionMs],
    ["tieredStorage.localRetentionBytes", "local.retention.bytes", tiers.localRetentionBytes],
    ["tieredStorage.uploadIntervalMs", "remote.upload.interval.ms", tiers.uploadIntervalMs],
    ["compressionDelayMs", "segment.compression.delay.ms", topic.compressionDelayMs],
  ];
}

/** The value of `message.id.window.ms` that the option stands for. */
export function windowMsOf(deduplication: NewTopic["deduplication"]): number | undefined {
  if (typeof deduplication === "object") return deduplication.windowMs ?? DEDUPLICATION_WINDOW_MS;
  if (deduplication === undefined) return undefined;
  return deduplication ? DEDUPLICATION_WINDOW_MS : 0;
}

/** Brokers take "TRUE" for "true", "0.50" for "0.5", and the items of a list in any order. */
export function normalForm(value: string): string {
  const items = value.split(",").map((item) => item.trim());
  const normal = items.map((item) => {
    if (/^(?:true|false)$/i.test(item)) return item.toLowerCase();
    return /^[+-]?[\d.]{1,15}$/.test(item) ? String(Number(item)) : item;
  });
  return normal.sort().join(",");
}
