import { accept, type Done, type Refusal, refuse, shape, type Shaped } from "@stratalog/base";
import {
  archiveFlag,
  archiveNumbers,
  DEFAULT_BACKUP,
  hasDefaultBackup,
  isArchived,
} from "../archive-topic-config.ts";
import { topicIdShape } from "../fields.ts";
import type { MetadataImage, TopicImage } from "../image.ts";
import type { MetadataRecord } from "../records.ts";
import { isRestoring } from "../restored-topics.ts";
import { hasCleanupPolicy, type TopicConfigOverrides, wantsKeyIndex } from "../topic-config.ts";
import type { CommandResult } from "./command-result.ts";

const ENABLE = "remote.storage.enable";

/** Changes the given fields of the cluster's archive. */
export const changeArchiveShape = shape.object({
  isConfigured: shape.optional(shape.flag),
  /** Without it, a new store is the default. */
  isDefault: shape.optional(shape.flag),
  /** Gives these topics a default backup, unless they have made a choice meanwhile. */
  backsUp: shape.optional(shape.list(topicIdShape)),
  claimedBy: shape.optional(shape.text),
  /** Lets the cluster delete under all its earlier ids. */
  takesOver: shape.optional(shape.flag),
  /** The time for the deleted topics that have none yet. */
  deletedMs: shape.optional(shape.integer(0)),
  /** A deleted topic whose objects are gone. */
  emptied: shape.optional(topicIdShape),
});
export type ChangeArchive = Shaped<typeof changeArchiveShape>;

export function handleChangeArchive(
  image: MetadataImage,
  { takesOver, deletedMs, emptied, backsUp = [], ...change }: ChangeArchive,
): CommandResult<Done> {
  const before = image.archive ?? { isConfigured: false, isDefault: false, earlier: [] };
  const earlier = before.earlier.map(({ clusterId, isTakenOver }) => {
    return { clusterId, isTakenOver: isTakenOver || takesOver === true };
  });
  // A broker's copy of the metadata may be old, so only the controller knows that a store is new.
  const ofNewStore = change.isConfigured === true && !before.isConfigured && { isDefault: true };
  const archive = { ...before, ...ofNewStore, ...change, earlier };
  const records: MetadataRecord[] = [{ type: "archive-changed", archive }];
  for (const deleted of image.deletedArchives.values()) {
    if (deleted.topicId === emptied) {
      records.push({ type: "deleted-archive-emptied", topicId: emptied });
    } else if (deleted.sinceMs === undefined && deletedMs !== undefined) {
      records.push({ type: "deleted-archive-noted", deleted: { ...deleted, sinceMs: deletedMs } });
    }
  }
  for (const topicId of backsUp) {
    const topic = image.topics.get(topicId);
    if (topic === undefined || !lacksDefaultBackup(topic)) continue;
    records.push({ type: "topic-config-changed", topicId, config: backedUp(topic.config) });
  }
  return accept(records, {});
}

/** Whether a topic of clients has no backup, although it has not opted out. */
export function lacksDefaultBackup({ kind, config }: TopicImage): boolean {
  return kind === "clients" && config[ENABLE] === undefined && !hasDefaultBackup(config);
}

/** What the deletion of a topic leaves behind, if it was ever archived. */
export function noteDeletedArchive(
  topic: TopicImage,
  erasureDueMs?: number,
): readonly MetadataRecord[] {
  const { topicId, name, config, archiveGeneration } = topic;
  const hasObjects = isArchived(config) || archiveGeneration !== undefined;
  const deleted = { topicId, name, ...(erasureDueMs !== undefined && { erasureDueMs }) };
  return hasObjects ? [{ type: "deleted-archive-noted", deleted }] : [];
}

/**
 * A topic's own settings with the cluster's default. It is stored, so that it stays what it was.
 * `before` has the stored settings of an existing topic.
 */
export function withArchiveDefault(
  { archive }: MetadataImage,
  own: TopicConfigOverrides,
  before?: TopicConfigOverrides,
): TopicConfigOverrides {
  if (own[ENABLE] !== undefined) return own;
  if (before !== undefined && hasDefaultBackup(before)) return backedUp(own);
  // A restored topic without a value of its own had a default backup, and that backup goes on.
  const isRestored = before === undefined && isRestoring(own) && archive?.isConfigured === true;
  if (archive?.isDefault !== true && !isRestored) return own;
  const endsOptOut = before?.[ENABLE] !== undefined && !isArchived(before);
  return before === undefined || endsOptOut ? backedUp(own) : own;
}

/** A local retention asks for records to leave the disks, which a default backup never does. */
function backedUp(own: TopicConfigOverrides): TopicConfigOverrides {
  const { retentionMs, retentionBytes } = archiveNumbers(own);
  const isTiered = retentionMs >= 0 || retentionBytes >= 0;
  return { [isTiered ? ENABLE : DEFAULT_BACKUP]: "true", ...own };
}

/** Refuses to turn an archive on in a cluster that has no store. */
export function refuseNewArchive(
  image: MetadataImage,
  config: TopicConfigOverrides,
): Refusal | undefined {
  if (!isArchived(config) || image.archive?.isConfigured === true) return undefined;
  const message = `${ENABLE}=true needs an archive: set remote.storage.url on every broker`;
  return refuse("INVALID_CONFIG", message, { name: ENABLE });
}

/** The records that new settings add for a topic's archive, or why they are refused. */
export function changeTopicArchive(
  image: MetadataImage,
  { topicId, name, config: before, archiveGeneration = 0 }: TopicImage,
  config: TopicConfigOverrides,
): readonly MetadataRecord[] | Refusal {
  if (!isArchived(before)) return refuseNewArchive(image, config) ?? [];
  const refused = (setting: string, why: string): Refusal =>
    refuse("INVALID_CONFIG", `topic ${name} is archived, ${why}`, { name: setting });
  const isBackupOnly = hasDefaultBackup(before) && (staysWhole(config) || !isArchived(config));
  const togglesCompaction =
    hasCleanupPolicy(before, "compact") !== hasCleanupPolicy(config, "compact");
  if (togglesCompaction && !isBackupOnly) {
    return refused("cleanup.policy", "so its compaction cannot be turned on or off");
  }
  if (wantsKeyIndex(config) && !staysWhole(before)) {
    const why = "and an index needs all its records on the disks: set index.keys before archiving";
    return refused("index.keys", why);
  }
  if (isArchived(config)) return [];
  if (isBackupOnly || archiveFlag(config, "remote.log.delete.on.disable")) {
    return [{ type: "topic-archive-ended", topicId, turn: archiveGeneration + 1 }];
  }
  const lost = staysWhole(before) ? "its backup" : "all its archived records, from the disks too";
  return refused(
    ENABLE,
    `and turning that off deletes ${lost}. To do so, also set remote.log.delete.on.disable=true; ` +
      "to pause the uploads, set remote.log.copy.disable=true",
  );
}

/** Whether an archived topic keeps all its records on the disks too. */
export function staysWhole(config: TopicConfigOverrides): boolean {
  return hasDefaultBackup(config) || hasCleanupPolicy(config, "compact") || wantsKeyIndex(config);
}
