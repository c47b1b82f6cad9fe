import { accept, type Done, type Refusal, refuse, shape, type Shaped } from "@stratalog/base";
import { archiveFlag, isArchived } from "../archive-topic-config.ts";
import { topicIdShape } from "../fields.ts";
import type { MetadataImage, TopicImage } from "../image.ts";
import type { MetadataRecord } from "../records.ts";
import { hasCleanupPolicy, type TopicConfigOverrides, wantsKeyIndex } from "../topic-config.ts";
import type { CommandResult } from "./command-result.ts";

const ENABLE = "remote.storage.enable";

/** Changes the given fields of the cluster's archive. */
export const changeArchiveShape = shape.object({
  isConfigured: shape.optional(shape.flag),
  isDefault: shape.optional(shape.flag),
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
  { takesOver, deletedMs, emptied, ...change }: ChangeArchive,
): CommandResult<Done> {
  const before = image.archive ?? { isConfigured: false, isDefault: false, earlier: [] };
  const earlier = before.earlier.map(({ clusterId, isTakenOver }) => {
    return { clusterId, isTakenOver: isTakenOver || takesOver === true };
  });
  const archive = { ...before, ...change, earlier };
  const records: MetadataRecord[] = [{ type: "archive-changed", archive }];
  for (const deleted of image.deletedArchives.values()) {
    if (deleted.topicId === emptied) {
      records.push({ type: "deleted-archive-emptied", topicId: emptied });
    } else if (deleted.sinceMs === undefined && deletedMs !== undefined) {
      records.push({ type: "deleted-archive-noted", deleted: { ...deleted, sinceMs: deletedMs } });
    }
  }
  return accept(records, {});
}

/** What the deletion of a topic leaves behind, if it was ever archived. */
export function noteDeletedArchive(topic: TopicImage): readonly MetadataRecord[] {
  const { topicId, name, config, archiveGeneration } = topic;
  const hasObjects = isArchived(config) || archiveGeneration !== undefined;
  return hasObjects ? [{ type: "deleted-archive-noted", deleted: { topicId, name } }] : [];
}

/** A new topic's settings with the cluster's default. It is stored, so that it stays what it was. */
export function withArchiveDefault(
  { archive }: MetadataImage,
  config: TopicConfigOverrides,
): TopicConfigOverrides {
  return archive?.isDefault === true ? { [ENABLE]: "true", ...config } : config;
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
  if (hasCleanupPolicy(before, "compact") !== hasCleanupPolicy(config, "compact")) {
    return refused("cleanup.policy", "so its compaction cannot be turned on or off");
  }
  if (wantsKeyIndex(config) && !staysWhole(before)) {
    const why = "and an index needs all its records on the disks: set index.keys before archiving";
    return refused("index.keys", why);
  }
  if (isArchived(config)) return [];
  if (archiveFlag(config, "remote.log.delete.on.disable")) {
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
  return hasCleanupPolicy(config, "compact") || wantsKeyIndex(config);
}
