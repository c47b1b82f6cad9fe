import { settingInWords } from "@stratalog/base";
import {
  queueRetention,
  resolveTopicConfig,
  TOPIC_CONFIG,
  type TopicConfigOverrides,
} from "@stratalog/metadata";
import type { ConfigEntry, TopicDescription } from "@stratalog/protocol";

/** The defaults of the settings that turn features on or off. Brokers list these only once they are set. */
const FEATURE_DEFAULTS = {
  "deletion.protection": "false",
  "index.keys": "false",
  "erasure.ms": "-1",
  "message.id.window.ms": "0",
  "remove.done": "false",
  "remote.storage.enable": "false",
  "segment.compression.delay.ms": String(TOPIC_CONFIG["segment.compression.delay.ms"].default),
};

/** A topic's settings, followed by those of its features whether they are set or not. */
export function withFeatureSettings(config: readonly ConfigEntry[]): readonly ConfigEntry[] {
  const features = Object.entries(FEATURE_DEFAULTS).map(
    ([name, value]): ConfigEntry =>
      config.find((each) => each.name === name) ?? { name, value, source: "CONFIG_SOURCE_DEFAULT" },
  );
  return [...config.filter((each) => !features.includes(each)), ...features];
}

export function settingsByName({ config }: TopicDescription): TopicConfigOverrides {
  return Object.fromEntries(config.map(({ name, value }) => [name, value]));
}

/** What limits the records that a topic keeps, such as "7 days, compacted". */
export function retentionText(topic: TopicDescription): string {
  const settings = settingsByName(topic);
  const { retentionMs, retentionBytes, compaction } = resolveTopicConfig(settings);
  const isLimit = (value: number): boolean => value >= 0 && value < Number.MAX_SAFE_INTEGER;
  const limits = [
    isLimit(retentionMs) && settingInWords("retention.ms", `${retentionMs}`),
    isLimit(retentionBytes) &&
      `${settingInWords("retention.bytes", `${retentionBytes}`)} per partition`,
    compaction !== undefined && "compacted",
    queueRetention(settings).removesDone && "until done",
  ];
  return limits.filter(Boolean).join(", ") || "unlimited";
}

export function hasIdWindow({ config }: TopicDescription): boolean {
  return config.some(({ name, value }) => name === "message.id.window.ms" && Number(value) !== 0);
}

export function hasErasure({ config }: TopicDescription): boolean {
  return config.some(({ name, value }) => name === "erasure.ms" && Number(value) > 0);
}

export function hasKeyIndex({ keyIndex }: TopicDescription): boolean {
  return keyIndex === "KEY_INDEX_STATE_READY" || keyIndex === "KEY_INDEX_STATE_BUILDING";
}
