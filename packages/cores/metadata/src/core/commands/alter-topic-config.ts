import { accept, type Refusal, refuse, shape, type Shaped } from "@stratalog/base";
import { withoutDefaultBackup } from "../archive-topic-config.ts";
import { inheritedSettings } from "../event-store.ts";
import { textMapShape } from "../fields.ts";
import type { MetadataImage, TopicImage } from "../image.ts";
import { refuseCompactionAfterGrowth } from "../moved-keys.ts";
import {
  hasCleanupPolicy,
  isImporting,
  type TopicConfigOverrides,
  wantsKeyIndex,
} from "../topic-config.ts";
import { beginKeyIndex } from "./build-key-index.ts";
import { changeTopicArchive, withArchiveDefault } from "./change-archive.ts";
import { changeableTopic } from "./change-topic.ts";
import type { CommandResult } from "./command-result.ts";
import { refuseConfig, refuseEarlySetting, refuseIndexOfImport } from "./create-topic.ts";
import { refuseErasureChange } from "./erasure-rules.ts";

/** Sets some of a topic's settings and resets others to their defaults. */
export const alterTopicConfigShape = shape.object({
  name: shape.text,
  /** Refuses a later topic of the same name. */
  topicId: shape.optional(shape.text),
  /** The values that the topic must have, with "" for a setting that it has not set. */
  expected: shape.optional(textMapShape),
  set: textMapShape,
  /** Names to reset to their defaults. Names that are not set are ignored. */
  reset: shape.list(shape.text),
  /** Values to store for settings that the topic would otherwise not have. */
  pinned: shape.optional(textMapShape),
});
export type AlterTopicConfig = Shaped<typeof alterTopicConfigShape>;

/** Returns all settings that are set afterwards. A command without changes only reads them. */
export function handleAlterTopicConfig(
  image: MetadataImage,
  command: AlterTopicConfig,
): CommandResult<{ readonly config: TopicConfigOverrides }> {
  const topic = changeableTopic(image, command.name, command.topicId);
  if ("code" in topic) return topic;
  const isRead = command.reset.length === 0 && Object.keys(command.set).length === 0;
  if (isRead) return accept([], { config: topic.config });
  const before = Object.entries(withoutDefaultBackup(topic.config));
  const kept = before.filter(([name]) => !command.reset.includes(name));
  const own = { ...Object.fromEntries(kept), ...command.set };
  // The broker that pinned its defaults may not have known of the key index.
  const given = { ...(command.pinned && inheritedSettings(own, command.pinned)), ...own };
  const config = withArchiveDefault(image, given, topic.config);
  const outdated = refuseUnexpected(topic, command, config);
  if (outdated !== undefined) return outdated;
  const wrong = refuseConfig(given, topic.replicationFactor);
  // A missing key index is explained better by the rules for changes.
  if (wrong !== undefined && wrong.details?.["name"] !== "index.keys") return wrong;
  const refusal =
    refuseErasureChange(topic, config) ??
    wrong ??
    refuseEarlySetting(image, config) ??
    refuseCompactionAfterGrowth(topic, config);
  if (refusal !== undefined) return refusal;
  if ((topic.queues?.length ?? 0) > 0 && hasCleanupPolicy(config, "compact")) {
    return refuse(
      "INVALID_CONFIG",
      `topic ${topic.name} has a queue, whose jobs compaction could remove before they run; ` +
        "delete its queues first",
      { name: "cleanup.policy" },
    );
  }
  if (isImporting(config) && config["import.source"] !== topic.config["import.source"]) {
    const message = `import.source is set only when a topic is created, and ${topic.name} exists`;
    return refuse("INVALID_CONFIG", message, { name: "import.source" });
  }
  if (isImporting(config) && wantsKeyIndex(config) && !wantsKeyIndex(topic.config)) {
    return refuseIndexOfImport();
  }
  const archive = changeTopicArchive(image, topic, config);
  if ("code" in archive) return archive;
  const changed = { type: "topic-config-changed", topicId: topic.topicId, config } as const;
  return accept([...beginKeyIndex(topic, config), ...archive, changed], { config });
}

/** A command that is repeated after a lost answer changes nothing, and must succeed. */
function refuseUnexpected(
  { name, config }: TopicImage,
  { expected = {} }: AlterTopicConfig,
  after: TopicConfigOverrides,
): Refusal | undefined {
  const own = new Map(Object.entries(config));
  const changed = Object.keys(expected).find((each) => (own.get(each) ?? "") !== expected[each]);
  const isRepeat = Object.keys({ ...config, ...after }).every(
    (each) => config[each] === after[each],
  );
  if (changed === undefined || isRepeat) return undefined;
  const setting = changed.slice(0, 100);
  const message = `the setting ${setting} of topic ${name} has changed in the meantime, so nothing was done`;
  return refuse("STATE_CHANGED", message, { topic: name, name: setting });
}
