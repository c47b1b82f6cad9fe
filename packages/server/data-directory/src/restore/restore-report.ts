import { type ArchiveGap, currentGaps, type LostObject } from "@stratalog/archive";
import { present } from "@stratalog/base";
import { TRANSACTIONS_TOPIC } from "@stratalog/coordinators";
import { GROUPS_TOPIC } from "@stratalog/groups";
import { isArchived, topicsByName } from "@stratalog/metadata";
import type { RecoveryPlan } from "../recover/recovery-plan.ts";
import type { ArchivedPartition } from "./archive-survey.ts";
import { type RestoreObstacle, restoreObstacles } from "./restore-obstacles.ts";
import type { Resumption } from "./resume/resumption.ts";

/** What the archive gives back of a partition: the records in [startOffset, endOffset). */
export interface ArchivedRange {
  readonly startOffset: number;
  readonly endOffset: number;
  /** The time of its newest record. What was acknowledged before that is there. */
  readonly upToMs?: number;
  readonly downloadBytes: number;
  /** Present when the download is compressed: an estimate of its size after decompression. */
  readonly plainBytes?: number;
  /** Present when an object is missing there. The offsets from it to `missingToOffset` are lost. */
  readonly missingFromOffset?: number;
  readonly missingToOffset?: number;
  /** The records below it were deleted after the chosen time, and come back. */
  readonly deletedEndOffset?: number;
  readonly lostObjects?: readonly LostObject[];
  /** Offsets within the range whose records this restore or an earlier one has given up. */
  readonly gaps?: readonly ArchiveGap[];
  /** A compacted partition that may lack keys, or have older values than it ever had together. */
  readonly isInconsistent?: true;
  /** Its mark is lost or damaged. Deleted records may come back, and missing ones go unnoticed. */
  readonly isGuessed?: true;
}

/** What a restore does, for people. */
export interface RestoreReport extends Pick<Resumption, "consumers" | "laggingTopics"> {
  readonly formerClusterId: string;
  /** Absent in a dry run: each restore draws another. */
  readonly clusterId?: string;
  readonly brokerId: number;
  readonly isExecuted: boolean;
  readonly isTakenOver: boolean;
  /** The ids under which the restored cluster reads, and after a take-over deletes. */
  readonly earlierClusterIds: readonly string[];
  readonly metadataAtMs: number;
  /** Newer backups of metadata or offsets that were passed over. */
  readonly damagedBackups: readonly string[];
  readonly mayTearTransactions: boolean;
  /** Topics without an archive. */
  readonly emptyTopics: readonly string[];
  /** The partitions of the groups' topic. One without a backup has no groups. */
  readonly groups: readonly { readonly name: string; readonly backupAtMs?: number }[];
  readonly partitions: readonly (ArchivedRange & {
    readonly topic: string;
    readonly partition: number;
  })[];
  /** A restore begins only if there are none. */
  readonly obstacles: readonly RestoreObstacle[];
}

/** Describes the plan of a restore. */
export function reportOfRestore(plan: RecoveryPlan, isExecuted: boolean): RestoreReport {
  const { formerClusterId, clusterId, image, surveys } = plan;
  const { brokerId, restore, archive } = present(surveys[0], "the survey of a restore");
  const {
    metadata,
    takesOver,
    resumption,
    allowsGaps = false,
  } = present(restore, "the backup of a restore");
  const groups = plan.groups.toSorted((a, b) =>
    (a.topic?.name ?? "").localeCompare(b.topic?.name ?? "", "en"),
  );
  const report = {
    formerClusterId,
    ...(isExecuted && { clusterId }),
    brokerId,
    isExecuted,
    isTakenOver: takesOver,
    earlierClusterIds: image.archive?.earlier.map((one) => one.clusterId) ?? [],
    metadataAtMs: metadata.takenMs,
    damagedBackups: archive?.damagedBackups ?? [],
    consumers: resumption?.consumers ?? [],
    laggingTopics: resumption?.laggingTopics ?? [],
    mayTearTransactions: image.topicIds.has(TRANSACTIONS_TOPIC),
    emptyTopics: topicsByName(image)
      .filter(({ kind, config }) => kind === "clients" && !isArchived(config))
      .map(({ name }) => name),
    groups: groups
      .filter(({ topic }) => topic?.name === GROUPS_TOPIC)
      .map(({ name, backup }) => (backup ? { name, backupAtMs: backup.takenMs } : { name })),
    partitions: groups.flatMap(({ topic, archived }) => {
      if (topic === undefined || archived === undefined) return [];
      return { topic: topic.name, partition: archived.partition, ...rangeOf(archived) };
    }),
  };
  return { ...report, obstacles: restoreObstacles({ ...report, resumption, allowsGaps }) };
}

export function rangeOf(archived: ArchivedPartition): ArchivedRange {
  const { state, upToMs, downloadBytes, knownEndOffset, isInconsistent, isGuessed } = archived;
  const { startOffset, endOffset } = state;
  const gaps = currentGaps(state);
  const missing = { missingFromOffset: endOffset, missingToOffset: knownEndOffset };
  return {
    startOffset,
    endOffset,
    ...(upToMs !== undefined && { upToMs }),
    downloadBytes,
    ...(archived.plainBytes !== undefined && { plainBytes: archived.plainBytes }),
    ...(knownEndOffset > endOffset && missing),
    ...(archived.deletedEndOffset !== undefined && { deletedEndOffset: archived.deletedEndOffset }),
    ...(archived.lostObjects && { lostObjects: archived.lostObjects }),
    ...(gaps.length > 0 && { gaps }),
    ...(isInconsistent && { isInconsistent }),
    ...(isGuessed === true && { isGuessed }),
  };
}
