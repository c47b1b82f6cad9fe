// Decides from backups of the metadata which topics have had a name, and what a restore takes of one.
import type { Backup } from "@stratalog/archive";
import {
  erasureMsOf,
  isArchived,
  isRestoring,
  type MetadataImage,
  topicByName,
  type TopicImage,
  wantsKeyIndex,
} from "@stratalog/metadata";

/** What one backup of the metadata says about a name. */
export interface NameUse {
  readonly backup: Backup;
  /** The topic of that name, if it has tiered storage. */
  readonly topic: TopicImage | undefined;
  /** The deleted topics of that name whose objects the archive still keeps. */
  readonly deletedIds: readonly string[];
}

/** A topic as one backup has it. */
export interface TopicVersion {
  readonly backup: Backup;
  readonly topic: TopicImage;
}

/** The time for which the backups have a topic. */
export interface Lifetime {
  readonly fromMs: number;
  /** The last moment before the first backup without the topic; undefined if the newest has it. */
  readonly toMs: number | undefined;
  readonly last: TopicVersion;
}

/** The topic that a restore creates. */
export interface TopicToRestore {
  /** It has all partitions, including those that were added after the chosen time. */
  readonly topic: TopicImage;
  /** The time of the backup that the topic's settings come from. */
  readonly metadataAtMs: number;
  /** Whether the topic was itself still being restored in its last backup. */
  readonly isPartial: boolean;
}

export function nameUseIn(
  { backup, image }: { readonly backup: Backup; readonly image: MetadataImage },
  name: string,
): NameUse {
  const topic = topicByName(image, name);
  const deleted = [...image.deletedArchives.values(), ...image.deletedTopics.values()].filter(
    (one) => one.name === name,
  );
  return {
    backup,
    topic: topic && isArchived(topic.config) ? topic : undefined,
    deletedIds: deleted.map(({ topicId }) => topicId).toSorted(),
  };
}

/**
 * Whether the backups between these two can be skipped. A topic that came and went between them is
 * among the newer one's deleted topics, unless its objects are gone and it cannot be restored.
 */
export function isSameUse(older: NameUse, newer: NameUse): boolean {
  return (
    older.topic?.topicId === newer.topic?.topicId &&
    older.deletedIds.join() === newer.deletedIds.join()
  );
}

/** One lifetime for each topic, oldest first. `history` must have both sides of each change. */
export function lifetimesIn(history: readonly NameUse[]): readonly Lifetime[] {
  const byTopicId = new Map<string, Lifetime>();
  for (const [index, { backup, topic }] of history.entries()) {
    if (topic === undefined) continue;
    const next = history[index + 1]?.backup;
    byTopicId.set(topic.topicId, {
      fromMs: byTopicId.get(topic.topicId)?.fromMs ?? backup.takenMs,
      toMs: next && next.takenMs - 1,
      last: { backup, topic },
    });
  }
  return [...byTopicId.values()];
}

/**
 * A restore brings back the records that were written after the chosen time too. So the topic gets
 * the partitions of its last backup. It gets the settings of the chosen time, unless the later
 * records do not fit them.
 */
export function topicToRestore(
  chosen: TopicVersion,
  lifetimes: readonly Lifetime[],
): TopicToRestore {
  const own = lifetimes.find(({ last }) => last.topic.topicId === chosen.topic.topicId);
  const last = own?.last ?? chosen;
  const withSettings = needsLastSettings(chosen.topic, last.topic) ? last : chosen;
  return {
    topic: { ...withSettings.topic, partitions: last.topic.partitions },
    metadataAtMs: withSettings.backup.takenMs,
    isPartial: isRestoring(last.topic.config),
  };
}

function needsLastSettings(chosen: TopicImage, last: TopicImage): boolean {
  // Only a topic with erasure carries out erasure marks.
  if (erasureMsOf(chosen.config) === undefined && erasureMsOf(last.config) !== undefined)
    return true;
  // A key index needs each key in one partition.
  return wantsKeyIndex(chosen.config) && last.partitions.length > chosen.partitions.length;
}
