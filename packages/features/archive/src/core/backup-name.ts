import { fixedHex } from "./object-name.ts";

const DAY_MS = 86_400_000;
const KEPT_DAYS = 7;
const BACKUP_NAME = /^([0-9a-f]{12})-([0-9a-f]{8})-([0-9a-f]{12})$/;

/** What a series holds: the metadata, all progress, the clocks, or one coordinator's offsets. */
export type BackupSeries = "metadata" | "progress" | "clocks" | `groups-${number}`;

/**
 * One backup of a series. Names sort by number, then term, then time. A clock can be wrong, and
 * brokers that were restored from copies of their disks reuse log indexes, so neither can order
 * them.
 */
export interface Backup {
  readonly name: string;
  /** One more than the number of the newest backup that its writer knew. */
  readonly number: number;
  /** Breaks a tie: a deposed leader's late upload has the same number as its successor's first. */
  readonly term: number;
  /** The backup contains everything that was committed before this time. */
  readonly takenMs: number;
}

export function backupsFolder(clusterId: string): string {
  return `${clusterId}/backup/`;
}

export function seriesPrefix(clusterId: string, series: BackupSeries): string {
  return `${backupsFolder(clusterId)}${series}-`;
}

export function namedBackup(prefix: string, backup: Omit<Backup, "name">): Backup {
  const fields = [
    fixedHex(backup.number, 12),
    fixedHex(backup.term, 8),
    fixedHex(backup.takenMs, 12),
  ];
  return { ...backup, name: prefix + fields.join("-") };
}

/** Returns undefined if the name is not that of a backup. */
export function parseBackupName(prefix: string, name: string): Backup | undefined {
  const match = BACKUP_NAME.exec(name.slice(prefix.length));
  if (match === null) return undefined;
  const at = (field: number): number => Number.parseInt(match[field] as string, 16);
  return { name, number: at(1), term: at(2), takenMs: at(3) };
}

/** Without a backup retention, the longest time for which a backup outlives the next one's creation. */
export const BACKUP_KEPT_MS_MAX = (KEPT_DAYS + 1) * DAY_MS;

/** Returns the earliest time for which a backup is kept. It is always a midnight in UTC. */
export function keptSinceMs(nowMs: number): number {
  return (Math.floor(nowMs / DAY_MS) - KEPT_DAYS) * DAY_MS;
}

/**
 * Picks the backups to delete from a sorted series. A backup is kept if it was the newest one at
 * any time in the last day or after `restorableSinceMs`, or at a midnight in the last week. Its age
 * alone cannot decide: if nothing has changed since, an old backup is still the current one.
 */
export function expiredBackups(
  backups: readonly Backup[],
  nowMs: number,
  restorableSinceMs = Infinity,
): readonly Backup[] {
  return backups.filter(({ takenMs }, at) => {
    const replacedMs = backups[at + 1]?.takenMs ?? Infinity;
    const midnightMs = Math.max(keptSinceMs(nowMs), Math.ceil(takenMs / DAY_MS) * DAY_MS);
    return replacedMs <= Math.min(nowMs - DAY_MS, midnightMs, restorableSinceMs);
  });
}
