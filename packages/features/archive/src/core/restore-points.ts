// Besides the objects of records, a partition's folder has a restore point. That is a copy of the
// replicated state, and tells a restore where the partition begins. Its name in the bucket begins
// with "mark-". After compaction or an erasure it also has a base, in the folder "whole/".
import { type ArchiveBase, type ArchiveState, clusterPrefixAt } from "./archive-state.ts";
import { type ArchivePlace, fixedHex, partitionFolder } from "./object-name.ts";

export function restorePointsPrefix(clusterId: string, place: ArchivePlace): string {
  return `${partitionFolder(clusterId, place)}mark-`;
}

/** Every field of the name only grows, so a stale restore point sorts before the current one. */
export function restorePointName(
  clusterId: string,
  place: ArchivePlace,
  state: ArchiveState,
): string {
  const { startOffset, base, isWhole, ahead } = state;
  const fields = [fixedHex(startOffset), baseId(base ?? { term: 0, attempt: 0 }), Number(!isWhole)];
  if (ahead !== undefined) fields.push(fixedHex(ahead.endOffset));
  return restorePointsPrefix(clusterId, place) + fields.join("-");
}

/** Returns the start offset in a restore point's name, or undefined for any other name. */
export function startOfRestorePoint(prefix: string, name: string): number | undefined {
  const [, start] = /^([0-9a-f]{14})-/.exec(name.slice(prefix.length)) ?? [];
  return start === undefined ? undefined : Number.parseInt(start, 16);
}

export function basesPrefix(clusterId: string, place: ArchivePlace): string {
  return `${partitionFolder(clusterId, place)}whole/`;
}

/** Returns the folder of a base. Under one cluster id, newer folders sort after older ones. */
export function baseFolder(
  place: ArchivePlace,
  base: Pick<ArchiveBase, "clusterId" | "term" | "attempt">,
): string {
  return `${basesPrefix(base.clusterId, place)}${baseId(base)}/`;
}

/** The name of an empty object which says how far the base in `folder` is erased. */
export function erasureNoteName(folder: string, erasedOffset: number): string {
  return `${folder}erased-${fixedHex(erasedOffset)}`;
}

/** Returns undefined for any other name. */
export function erasedOffsetOfNote(name: string): number | undefined {
  const [, offset] = /\/erased-([0-9a-f]{14})$/.exec(name) ?? [];
  return offset === undefined ? undefined : Number.parseInt(offset, 16);
}

/** The offsets up to `endOffset` whose objects lie in one folder. */
export interface FolderRange {
  readonly folder: string;
  readonly endOffset: number;
}

/** Returns the folder that has `offset`, which must not be below the archive's start. */
export function folderRangeAt(
  place: ArchivePlace,
  state: ArchiveState,
  offset: number,
): FolderRange {
  const { base } = state;
  if (base !== undefined && offset < base.endOffset) {
    return { folder: baseFolder(place, base), endOffset: base.endOffset };
  }
  const { clusterId, endOffset } = clusterPrefixAt(state, offset);
  return { folder: partitionFolder(clusterId, place), endOffset };
}

/** Returns undefined if the folder is not that of a base. */
export function parseBaseId(prefix: string, folder: string) {
  const [, term, attempt] =
    /^([0-9a-f]{8})-([0-9a-f]{8})\/$/.exec(folder.slice(prefix.length)) ?? [];
  if (term === undefined || attempt === undefined) return undefined;
  return { term: Number.parseInt(term, 16), attempt: Number.parseInt(attempt, 16) };
}

function baseId({ term, attempt }: Pick<ArchiveBase, "term" | "attempt">): string {
  return `${fixedHex(term, 8)}-${fixedHex(attempt, 8)}`;
}
