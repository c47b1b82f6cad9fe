import {
  type Backup,
  type ProgressBackup,
  progressBackupShape,
  readNewestIntact,
} from "@stratalog/archive";
import type { ObjectStore } from "@stratalog/object-store";
import type { RestoredPartitions } from "./restored-partitions.ts";

/** The search takes one step more for every this many backups, so a long one stays cheap. */
const BACKUPS_PER_STRIDE = 16;
const NOTHING_DONE: ProgressBackup = { groups: [], partitions: [], ends: [] };

/** The backups of progress that a restore chooses from. */
export interface ProgressHistory {
  /** Oldest first. Empty if the store has none. */
  readonly backups: readonly ProgressBackup[];
  /** Whether the output of all work in the first one is restored. */
  readonly isVerified: boolean;
  readonly newest: Backup | undefined;
  readonly damaged: readonly string[];
}

/** Reads a series from its end, back to a backup whose ends are all restored. */
export async function readProgressHistory(
  store: ObjectStore,
  series: readonly Backup[],
  restored: RestoredPartitions,
): Promise<ProgressHistory> {
  const backups: ProgressBackup[] = [];
  const damaged: string[] = [];
  let newest: Backup | undefined;
  for (let left = series.length; left > 0;) {
    const read = await readNewestIntact(store, series.slice(0, left), progressBackupShape);
    damaged.push(...read.damaged);
    if (read.intact === undefined) break;
    const { backup, content } = read.intact;
    newest ??= backup;
    backups.unshift(content);
    const isCovered = !content.ends.some((end) => restored.lacks(end));
    // If even the cluster's first backup is too new, the point before any work is the safe one.
    if (!isCovered && backup.number === 1) backups.unshift(NOTHING_DONE);
    if (isCovered || backup.number === 1) return { backups, isVerified: true, newest, damaged };
    const older = series.indexOf(backup);
    const skipped = Math.floor((series.length - older) / BACKUPS_PER_STRIDE);
    left = Math.max(older - skipped, Math.min(older, 1));
  }
  return { backups: backups.slice(-1), isVerified: false, newest, damaged };
}

export type FirstInputOf = (place: {
  readonly topicId: string;
  readonly partition: number;
}) => number;

/**
 * Tells where the input begins for a group or queue that the verified backup does not know. That is
 * below the partition's start if records were added and deleted again after that backup.
 */
export function firstInputsOf(
  { backups, isVerified }: ProgressHistory,
  restored: RestoredPartitions,
): FirstInputOf {
  const ends = new Map<number | undefined, number>(
    backups[0]?.ends.map(({ group, endOffset }) => [group, endOffset]),
  );
  return (place) => {
    const { startOffset } = restored.boundsOf(place);
    return isVerified ? Math.min(startOffset, ends.get(restored.groupOf(place)) ?? 0) : startOffset;
  };
}
