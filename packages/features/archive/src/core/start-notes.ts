// With a backup retention, a partition's folder has the history of its start, as empty objects.
import { type ArchivePlace, fixedHex, partitionFolder } from "./object-name.ts";

const NOTE_NAME = /^([0-9a-f]{14})-([0-9a-f]{12})$/;

/**
 * Says that the records below an offset had been deleted by some time. That stays true even if a
 * deposed leader writes it late, and a note that is lost only keeps objects for longer.
 */
export interface StartNote {
  readonly name: string;
  readonly startOffset: number;
  readonly notedMs: number;
}

export function startNotesPrefix(clusterId: string, place: ArchivePlace): string {
  return `${partitionFolder(clusterId, place)}start-`;
}

/** Names sort by offset. */
export function namedStartNote(prefix: string, startOffset: number, notedMs: number): StartNote {
  const name = `${prefix}${fixedHex(startOffset)}-${fixedHex(notedMs, 12)}`;
  return { name, startOffset, notedMs };
}

/** Returns undefined if the name is not that of a note. */
export function parseStartNote(prefix: string, name: string): StartNote | undefined {
  const [, start, time] = NOTE_NAME.exec(name.slice(prefix.length)) ?? [];
  if (start === undefined || time === undefined) return undefined;
  return { name, startOffset: Number.parseInt(start, 16), notedMs: Number.parseInt(time, 16) };
}
