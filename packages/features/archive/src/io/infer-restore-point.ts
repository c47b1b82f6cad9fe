import type { ArchiveBase, ArchiveState } from "../core/archive-state.ts";
import {
  basesPrefix,
  restorePointsPrefix,
  parseBaseId,
  startOfRestorePoint,
} from "../core/restore-points.ts";
import { parseObjectName, partitionFolder } from "../core/object-name.ts";
import type { StoredPartition } from "./stored-partition.ts";

/**
 * Reconstructs a lost or damaged restore point from the names of the objects. `clusterIds` lists
 * the newest id first, and `blank` supplies the fields that the names do not contain. Returns
 * undefined when the store has nothing of the partition.
 */
export async function inferRestorePoint(
  stored: StoredPartition,
  clusterIds: readonly string[],
  blank: ArchiveState,
): Promise<ArchiveState | undefined> {
  const named = await namedStart(stored, clusterIds);
  const longest = await longestBase(stored, clusterIds);
  const floor = Math.max(named ?? 0, longest?.base.endOffset ?? 0);
  let homes: ArchiveState["homes"] = [];
  for (const clusterId of clusterIds.toReversed()) {
    const [first] = await stored.page(partitionFolder(clusterId, stored.place), floor, 1);
    if (first === undefined) continue;
    const { firstOffset: fromOffset } = first;
    homes = [
      ...homes.filter((prefix) => prefix.fromOffset < fromOffset),
      { clusterId, fromOffset },
    ];
  }
  const startOffset = named ?? longest?.firstOffset ?? homes[0]?.fromOffset;
  if (startOffset === undefined) return undefined;
  const clusterId = (homes[0] ?? blank.homes[0])?.clusterId ?? "";
  return {
    ...blank,
    homes: [{ clusterId, fromOffset: startOffset }, ...homes.slice(1)],
    startOffset,
    endOffset: Math.max(startOffset, floor),
    ...(longest && { base: longest.base }),
  };
}

async function namedStart(stored: StoredPartition, clusterIds: readonly string[]) {
  for (const clusterId of clusterIds) {
    const prefix = restorePointsPrefix(clusterId, stored.place);
    let startOffset: number | undefined;
    for await (const { name } of stored.names(prefix)) {
      startOffset = startOfRestorePoint(prefix, name) ?? startOffset;
    }
    startOffset ??= await stored.notedStart(clusterId, Infinity);
    if (startOffset !== undefined) return startOffset;
  }
  return undefined;
}

/**
 * Finds the base that reaches furthest. If it is unfinished, the objects that it would have
 * replaced still exist and continue it.
 */
async function longestBase(stored: StoredPartition, clusterIds: readonly string[]) {
  for (const clusterId of clusterIds) {
    const prefix = basesPrefix(clusterId, stored.place);
    const firstOffsets = new Map<string, number>();
    let longest: { readonly base: ArchiveBase; readonly firstOffset: number } | undefined;
    for await (const listed of stored.names(prefix)) {
      const folder = listed.name.slice(0, listed.name.lastIndexOf("/") + 1);
      const id = parseBaseId(prefix, folder);
      const object = parseObjectName(folder, listed);
      if (id === undefined || object === undefined) continue;
      const firstOffset = firstOffsets.getOrInsert(folder, object.firstOffset);
      const { endOffset, closedMs: madeMs } = object;
      if (endOffset < (longest?.base.endOffset ?? 0)) continue;
      const sizes = { sizeBytes: object.bytesBefore + object.sizeBytes, replacedBytes: 0 };
      const base = { clusterId, ...id, endOffset, ...sizes, cleanOffset: endOffset, madeMs };
      longest = { base, firstOffset };
    }
    if (longest !== undefined) return longest;
  }
  return undefined;
}
