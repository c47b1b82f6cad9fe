import {
  archiveStateShape,
  groupProgressShape,
  savedJobsShape,
  slowClockShape,
} from "@stratalog/archive";
import { shape, type Shaped } from "@stratalog/base";
import { resumptionShape } from "./resume/resumption.ts";

const count = shape.integer(0);

const lostObjectShape = shape.exact({
  object: shape.text,
  isMissing: shape.flag,
  fromOffset: count,
  endOffset: count,
});

const partitionShape = shape.exact({
  topicId: shape.text,
  partition: count,
  /** Its `endOffset` is the end of the unbroken run of objects. */
  state: archiveStateShape,
  /** False when the archive cannot go on from this state: the next leader begins another. */
  isContinued: shape.flag,
  /** The records from here on go onto the disk. The others are read from the store. */
  localOffset: count,
  downloadBytes: count,
  /** About what the download takes once it is opened, if it is compressed. */
  plainBytes: shape.optional(count),
  /** The time of the newest record. */
  upToMs: shape.optional(count),
  /** Above the end when objects are missing. */
  knownEndOffset: count,
  /** The records below it were deleted after the time of the restore. */
  deletedEndOffset: shape.optional(count),
  lostObjects: shape.optional(shape.list(lostObjectShape)),
  /** Compaction may have removed values whose successors lie beyond the end. */
  isInconsistent: shape.flag,
  /** The mark is lost or damaged, so the state follows from the names of the objects. */
  isGuessed: shape.optional(shape.flag),
  /** The first job of each queue that was not done. */
  queues: shape.list(shape.exact({ queue: count, doneOffset: count })),
  /** The jobs that a restore has chosen instead. */
  resumedQueues: shape.optional(shape.list(shape.exact({ queue: count, jobs: savedJobsShape }))),
});
export type ArchivedPartition = Shaped<typeof partitionShape>;

const backupShape = shape.exact({
  name: shape.text,
  takenMs: count,
  /** The groups with the offsets that a restore has chosen. The object is then not read. */
  groups: shape.optional(shape.list(groupProgressShape)),
});
export type SurveyedBackup = Shaped<typeof backupShape>;

/** What an object store has of a cluster. A plan needs nothing else of it. */
export const archiveSurveyShape = shape.exact({
  partitions: shape.list(partitionShape),
  /** By partition of the groups' topic. */
  groups: shape.list(shape.exact({ partition: count, backup: backupShape })),
  /** The wrong clocks that may have made its timestamps. Absent when there are none. */
  slowClocks: shape.optional(shape.list(slowClockShape)),
  /** The names of newer backups that were passed over. */
  damagedBackups: shape.optional(shape.list(shape.text)),
});
export type ArchiveSurvey = Shaped<typeof archiveSurveyShape>;

/** Marks the survey of a new directory, whose metadata is that of a backup. */
export const restoreShape = shape.exact({
  metadata: backupShape,
  takesOver: shape.flag,
  resumption: shape.optional(resumptionShape),
  allowsGaps: shape.optional(shape.flag),
});

/** Where a queue goes on. One that the archive does not know runs all records again. */
export function queueOffsetIn({ queues, state }: ArchivedPartition, number: number): number {
  const doneOffset = queues.find(({ queue }) => queue === number)?.doneOffset ?? 0;
  return Math.min(Math.max(doneOffset, state.startOffset), state.endOffset);
}
