import { fixedHex } from "./object-name.ts";

const DAY_MS = 86_400_000;
const KEPT_DAYS = 7;
const BACKUP_NAME = /^([0-9a-f]{12})-([0-9a-f]{8})-([0-9a-f]{12})$/;

/** The metadata, or the offsets of one partition of the groups' topic. */
export type BackupSeries = "metadata" | `groups-${number}`;

/**
 * One backup of a series. Names sort by the fields in this order. Neither clocks nor log indexes
 * could order them: brokers that are put back from copies of their disks use indexes again.
 */
export interface Backup {
  readonly name: string;
  /** One more than that of the newest backup which its writer knew. */
  readonly number: number;
  /** The late upload of a deposed leader has the number of its successor's first one. */
  readonly term: number;
  /** It has all that was committed before this time. */
  readonly takenMs: number;
}

export function backupsFolder(clusterId: string): string {
  return `${clusterId}/backup/`;
}

export function seriesPrefix(clusterId: string, series: BackupSeries): string {
  return `${backupsFolder(clusterId)}${series}-`;
}

export function namedBackup(prefix: string, facts: Omit<Backup, "name">): Backup {
  const fields = [fixedHex(facts.number, 12), fixedHex(facts.term, 8), fixedHex(facts.takenMs, 12)];
  return { ...facts, name: prefix + fields.join("-") };
}

/** Undefined for any other name. */
export function parseBackupName(prefix: string, name: string): Backup | undefined {
  const match = BACKUP_NAME.exec(name.slice(prefix.length));
  if (match === null) return undefined;
  const at = (field: number): number => Number.parseInt(match[field] as string, 16);
  return { name, number: at(1), term: at(2), takenMs: at(3) };
}

/** The earliest time whose state is kept: a midnight, UTC. */
export function keptSinceMs(nowMs: number): number {
  return (Math.floor(nowMs / DAY_MS) - KEPT_DAYS) * DAY_MS;
}

/**
 * The backups of a sorted series that were the newest at no moment of the last day, and at no
 * midnight of the last week. Age alone would not do: an old one may hold until today.
 */
export function expiredBackups(backups: readonly Backup[], nowMs: number): readonly Backup[] {
  return backups.filter(({ takenMs }, at) => {
    const replacedMs = backups[at + 1]?.takenMs ?? Infinity;
    const midnightMs = Math.max(keptSinceMs(nowMs), Math.ceil(takenMs / DAY_MS) * DAY_MS);
    return replacedMs <= Math.min(nowMs - DAY_MS, midnightMs);
  });
}
