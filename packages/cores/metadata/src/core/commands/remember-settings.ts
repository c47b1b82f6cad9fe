import { ALTERABLE_QUEUE_SETTINGS } from "@stratalog/base";
import { isArchived } from "../archive-topic-config.ts";
import { SETTING_HISTORY_LEVEL } from "../feature-level.ts";
import { type MetadataImage, storedTopic, type TopicImage } from "../image.ts";
import type { QueueImage } from "../queue-image.ts";
import type { MetadataRecord } from "../records.ts";
import { isRestoring } from "../restored-topics.ts";
import {
  extendHistory,
  NO_SETTING_HISTORY,
  type ReplacedValue,
  type SettingHistory,
} from "../setting-history.ts";
import {
  EFFECTIVE_TOPIC_SETTINGS,
  isImporting,
  type TopicConfigOverrides,
} from "../topic-config.ts";
import type { CommandResult } from "./command-result.ts";

const COMPARED_QUEUE_SETTINGS = ALTERABLE_QUEUE_SETTINGS.filter(
  (setting) => setting.stored !== "in-topic",
).filter((setting) => setting.ifExists !== "any");

/**
 * Puts the history of settings into a command's records. Every command passes through here, so none
 * can replace a value without remembering it.
 */
export function withSettingHistories<Response>(
  image: MetadataImage,
  result: CommandResult<Response>,
): CommandResult<Response> {
  if (!result.ok || image.featureLevel < SETTING_HISTORY_LEVEL) return result;
  return { ...result, records: result.records.map((record) => withHistory(image, record)) };
}

function withHistory(image: MetadataImage, record: MetadataRecord): MetadataRecord {
  if (record.type === "topic-created") {
    return { ...record, settingHistory: newHistory(record.config) };
  }
  if (record.type === "queues-changed") {
    const topic = storedTopic(image, record.topicId);
    return { ...record, queues: record.queues.map((queue) => withQueueHistory(topic, queue)) };
  }
  if (record.type !== "topic-config-changed") return record;
  const topic = storedTopic(image, record.topicId);
  // The same command creates the topic, so no program has seen other settings.
  if (topic === undefined) return record;
  const changes = EFFECTIVE_TOPIC_SETTINGS.map((name): ReplacedValue => {
    return { name, before: valueIn(topic.config, name), after: valueIn(record.config, name) };
  });
  const settingHistory = extendHistory(topic.settingHistory ?? NO_SETTING_HISTORY, changes);
  return settingHistory === undefined ? record : { ...record, settingHistory };
}

function valueIn(config: TopicConfigOverrides, name: string): string {
  // A default backup belongs to the topic, so a description cannot tell later whether it had one.
  return name === "remote.storage.enable" ? String(isArchived(config)) : (config[name] ?? "");
}

function withQueueHistory(topic: TopicImage | undefined, queue: QueueImage): QueueImage {
  const old = topic?.queues?.find(({ number }) => number === queue.number);
  if (old === undefined) return { ...queue, settingHistory: newHistory(topic?.config ?? {}) };
  const changes = COMPARED_QUEUE_SETTINGS.map(({ field, option: name }): ReplacedValue => {
    return { name, before: String(old[field] ?? ""), after: String(queue[field] ?? "") };
  });
  const settingHistory = extendHistory(old.settingHistory ?? NO_SETTING_HISTORY, changes);
  return settingHistory === undefined ? queue : { ...queue, settingHistory };
}

/** A restore or an import copies the last settings of its source, and not the earlier ones. */
function newHistory(config: TopicConfigOverrides): SettingHistory {
  if (isRestoring(config)) return { start: "restore", settings: [] };
  return isImporting(config) ? NO_SETTING_HISTORY : { start: "creation", settings: [] };
}
