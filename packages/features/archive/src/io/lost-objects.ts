// Finds what a restore cannot bring back. Calls reject with a `StoreFailure`.
import { type ArchiveGap, skipGap } from "../core/archive-gaps.ts";
import { type ArchiveState, clusterPrefixesOf, obsoleteEndOf } from "../core/archive-state.ts";
import { fixedHex, partitionFolder } from "../core/object-name.ts";
import { baseFolder } from "../core/restore-points.ts";
import { damageOf } from "./read-twice.ts";
import type { StoredPartition } from "./stored-partition.ts";

/** A damaged object or a run of missing ones, with its offsets. */
export interface LostObject extends ArchiveGap {
  /** The object's name. For missing objects, the beginning of the last one's name. */
  readonly object: string;
  readonly isMissing: boolean;
}

/** Finds the offsets that have no object and are not in a gap already. It only lists objects. */
export async function findMissingObjects(
  stored: StoredPartition,
  restorePoint: ArchiveState,
): Promise<readonly LostObject[]> {
  const { base, startOffset } = restorePoint;
  const ranges = clusterPrefixesOf(restorePoint, Infinity).map((prefix) => ({
    folder: partitionFolder(prefix.clusterId, stored.place),
    fromOffset: Math.max(prefix.fromOffset, obsoleteEndOf(restorePoint)),
    endOffset: prefix.endOffset,
  }));
  if (base !== undefined) {
    const folder = baseFolder(stored.place, base);
    ranges.unshift({ folder, fromOffset: startOffset, endOffset: base.endOffset });
  }
  const lost: LostObject[] = [];
  for (const range of ranges) {
    for (const hole of await holesIn(stored, range)) {
      const fromOffset = skipGap(restorePoint, hole.fromOffset);
      // After the newest object, only the restore point shows that there were more.
      const endOffset = hole.endOffset === Infinity ? restorePoint.endOffset : hole.endOffset;
      const object = `${range.folder}${fixedHex(endOffset)}-`;
      if (fromOffset < endOffset) lost.push({ object, isMissing: true, fromOffset, endOffset });
    }
  }
  return lost;
}

/** Downloads the objects from the state's start to its end, and returns the damaged ones. */
export async function findDamagedObjects(
  stored: StoredPartition,
  state: ArchiveState,
): Promise<readonly LostObject[]> {
  const lost: LostObject[] = [];
  let fromOffset = skipGap(state, state.startOffset);
  for await (const object of stored.baseAndChain(state)) {
    const { name, endOffset } = object;
    if ((await damageOf(() => stored.readAll(object))) !== undefined) {
      lost.push({ object: name, isMissing: false, fromOffset, endOffset });
    }
    fromOffset = skipGap(state, endOffset);
  }
  return lost;
}

/** The parts of a range that no object of its folder covers. The last one may be empty. */
async function holesIn(
  stored: StoredPartition,
  { folder, fromOffset, endOffset }: ArchiveGap & { readonly folder: string },
): Promise<readonly ArchiveGap[]> {
  let holes: readonly ArchiveGap[] = [{ fromOffset, endOffset }];
  for await (const object of stored.objects(folder, fromOffset)) {
    if (object.endOffset > endOffset) break;
    // Objects are sorted by their ends, so a long one may fill the holes between earlier ones.
    const before = holes
      .filter((hole) => hole.fromOffset < object.firstOffset)
      .map((hole) => ({
        fromOffset: hole.fromOffset,
        endOffset: Math.min(hole.endOffset, object.firstOffset),
      }));
    holes = [...before, { fromOffset: object.endOffset, endOffset }];
  }
  return holes;
}
