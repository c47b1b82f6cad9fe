export type { ArchiveLimits, ArchiveSettings } from "./core/archive-settings.ts";
export { type ArchiveState, archiveStateShape, obsoleteEndOf } from "./core/archive-state.ts";
export {
  type ArchivePlace,
  generationPrefixes,
  holdsRecords,
  partitionFolder,
  type StoredObject,
  topicFolder,
} from "./core/object-name.ts";
export { plainBytesOf } from "./core/object-format.ts";
export { ARCHIVE_PART, archiveChunks, ArchivePart } from "./io/archive-part.ts";
export { Bucket, idName } from "./io/bucket.ts";
export { RetriedTask } from "./io/retried-task.ts";
export { inferRestorePoint } from "./io/infer-restore-point.ts";
export { restorePointAt } from "./io/restore-point-at.ts";
export { removeObjects } from "./io/remove-objects.ts";
export { restoredState, StoredPartition } from "./io/stored-partition.ts";
export { type Backup, type BackupSeries, backupsFolder, keptSinceMs } from "./core/backup-name.ts";
export { type BackupSource, BackupWriter } from "./io/backup-writer.ts";
export * from "./core/progress-backup.ts";
export { isDamage } from "./core/sealed-json.ts";
export { listBackups, readBackup, readNewestIntact, topFolders } from "./io/stored-backups.ts";
export { type ArchiveGap, currentGaps, skipGap, withGaps } from "./core/archive-gaps.ts";
export { findDamagedObjects, findMissingObjects, type LostObject } from "./io/lost-objects.ts";
export { readTwice } from "./io/read-twice.ts";
export * from "./core/clock-backup.ts";
export { isSameSign, type LifeSign } from "./core/life-sign.ts";
export { SecondWriter, type WriterStanding } from "./core/second-writer.ts";
export { StoredLifeSign } from "./io/stored-life-sign.ts";
