import type { MetadataImage } from "./image.ts";
import { type TopicConfigOverrides, topicSetting } from "./topic-config.ts";

/** How `import.source` begins while `strata topic restore` fills a topic. */
export const RESTORE_SOURCE = "restore ";

/** The settings that say where one topic's records come from. They are wrong for any other topic. */
export const HISTORY_SETTINGS: ReadonlySet<string> = new Set([
  "accepted.start.offsets",
  "import.source",
  "imported.from",
  "restored.from",
  "snapshots.of",
]);

/** Whether a topic has only a part of its records so far, and must not be read. */
export function isRestoring(overrides: TopicConfigOverrides): boolean {
  return topicSetting(overrides, "import.source").startsWith(RESTORE_SOURCE);
}

/** The ids that a topic had before it was restored, the latest first. */
export function formerTopicIds(overrides: TopicConfigOverrides): readonly string[] {
  return topicSetting(overrides, "restored.from").match(/[^,]+/g) ?? [];
}

/** An interrupted restore waits for an operator, so the cluster's health names each one. */
export function restoreWarnings({ topics }: MetadataImage): readonly string[] {
  return [...topics.values()]
    .filter(({ config }) => isRestoring(config))
    .map(
      ({ name }) =>
        `the restore of topic ${name} is unfinished, so it cannot be read or written: ` +
        "if `strata topic restore` is not running, repeat it",
    );
}
