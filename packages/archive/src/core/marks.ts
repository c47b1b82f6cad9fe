// Besides its records, a partition's folder has a mark: a copy of the replicated state, which tells
// a restore where the partition begins. A compacted partition also has a base.
import type { ArchiveBase, ArchiveState } from "./archive-state.ts";
import { type ArchivePlace, fixedHex, partitionFolder } from "./object-name.ts";

export function marksPrefix(clusterId: string, place: ArchivePlace): string {
  return `${partitionFolder(clusterId, place)}mark-`;
}

/** Each field only grows, so a mark that arrives late sorts before the true one. */
export function markName(clusterId: string, place: ArchivePlace, state: ArchiveState): string {
  const { startOffset, base, isWhole } = state;
  const fields = [fixedHex(startOffset), baseId(base ?? { term: 0, attempt: 0 }), Number(!isWhole)];
  return marksPrefix(clusterId, place) + fields.join("-");
}

/** Undefined for any other name. */
export function startOfMark(prefix: string, name: string): number | undefined {
  const [, start] = /^([0-9a-f]{14})-/.exec(name.slice(prefix.length)) ?? [];
  return start === undefined ? undefined : Number.parseInt(start, 16);
}

export function basesPrefix(clusterId: string, place: ArchivePlace): string {
  return `${partitionFolder(clusterId, place)}whole/`;
}

/** The folders of one cluster sort by age. */
export function baseFolder(
  place: ArchivePlace,
  base: Pick<ArchiveBase, "clusterId" | "term" | "attempt">,
): string {
  return `${basesPrefix(base.clusterId, place)}${baseId(base)}/`;
}

/** Undefined for any other folder. */
export function parseBaseId(prefix: string, folder: string) {
  const [, term, attempt] =
    /^([0-9a-f]{8})-([0-9a-f]{8})\/$/.exec(folder.slice(prefix.length)) ?? [];
  if (term === undefined || attempt === undefined) return undefined;
  return { term: Number.parseInt(term, 16), attempt: Number.parseInt(attempt, 16) };
}

function baseId({ term, attempt }: Pick<ArchiveBase, "term" | "attempt">): string {
  return `${fixedHex(term, 8)}-${fixedHex(attempt, 8)}`;
}
