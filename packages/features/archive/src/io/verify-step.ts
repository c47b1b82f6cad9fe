import type { Clock } from "@stratalog/base";
import { StoreFailure } from "@stratalog/object-store";
import type { ObjectFault, VerifiedStep, VerifyRequest } from "@stratalog/partition";
import { skipGap } from "../core/archive-gaps.ts";
import type { ArchiveState } from "../core/archive-state.ts";
import { type FolderRange, folderRangeAt, restorePointsPrefix } from "../core/restore-points.ts";
import { fixedHex, type StoredObject } from "../core/object-name.ts";
import { damageOf } from "./read-twice.ts";
import type { StoredPartition } from "./stored-partition.ts";

const LISTED_OBJECTS = 1_000;
/** A deep step starts no further download after this many bytes. */
const DEEP_BYTES = 64 * 1024 * 1024;
/** No step starts a further download after this time. */
const DOWNLOADS_MS = 1_000;

/**
 * Verifies a limited number of objects from `request.fromOffset` on, choosing the same objects as a
 * reader would. The first step also verifies the restore point. Rejects with a `StoreFailure`.
 */
export async function verifyStep(
  stored: StoredPartition,
  state: ArchiveState,
  request: VerifyRequest,
  clock: Clock,
): Promise<VerifiedStep> {
  const { startOffset, endOffset } = state;
  let offset = Math.max(request.fromOffset, startOffset);
  let objectCount = 0;
  let sizeBytes = 0;
  const faults: ObjectFault[] = [];
  const result = (): VerifiedStep => {
    return { startOffset, endOffset, nextOffset: offset, objectCount, sizeBytes, faults };
  };
  if (offset >= endOffset) return result();
  if (offset === startOffset) faults.push(...(await restorePointFaults(stored, state)));
  const deadlineMs = clock.monotonicMs() + DOWNLOADS_MS;
  const folderRange = folderRangeAt(stored.place, state, offset);
  const page = await stored.page(folderRange.folder, offset, LISTED_OBJECTS);
  const objects = page.filter((object) => object.endOffset <= folderRange.endOffset);
  const hasMore = objects.length === LISTED_OBJECTS;
  const listedAt = offset;
  const has = (one: StoredObject): boolean => one.firstOffset <= offset && offset < one.endOffset;
  while ((offset = skipGap(state, offset)) < folderRange.endOffset) {
    const object = objects.find(has);
    if (object === undefined) {
      // The object may be on the next page of the listing.
      if (hasMore && offset > listedAt) break;
      const gap = gapAt(offset, folderRange, objects);
      faults.push(gap);
      offset = gap.endOffset;
      continue;
    }
    const message = await checkObject(stored, object, request.isDeep);
    if (message !== undefined) {
      const range = { fromOffset: offset, endOffset: object.endOffset };
      faults.push({ object: object.name, isMissing: false, isMark: false, ...range, message });
    }
    offset = object.endOffset;
    objectCount++;
    sizeBytes += object.sizeBytes;
    if (request.isDeep && sizeBytes >= DEEP_BYTES) break;
    if ((request.isDeep || object.isCold) && clock.monotonicMs() >= deadlineMs) break;
  }
  return result();
}

/**
 * Returns the damage of an object, if any. One that is stuck in cold storage is not damaged, and
 * must not lead an operator to give up its records, so it fails the step instead.
 */
async function checkObject(
  stored: StoredPartition,
  object: StoredObject,
  isDeep: boolean,
): Promise<string | undefined> {
  try {
    if (isDeep) return await damageOf(() => stored.readAll(object));
    return object.isCold ? await damageOf(() => stored.probe(object)) : undefined;
  } catch (error) {
    if (!(object.isCold && error instanceof StoreFailure)) throw error;
    const message = `the object ${object.name} is in cold storage, and cannot be read: ${error.message}`;
    throw new StoreFailure(error.trouble, message);
  }
}

function gapAt(fromOffset: number, range: FolderRange, objects: readonly StoredObject[]) {
  const starts = objects.map(({ firstOffset }) => firstOffset).filter((at) => at > fromOffset);
  const endOffset = Math.min(range.endOffset, ...starts);
  const object = `${range.folder}${fixedHex(endOffset)}-`;
  const message = `the archive has no object with offsets ${fromOffset} to ${endOffset - 1} in ${range.folder}`;
  return { object, isMissing: true, isMark: false, fromOffset, endOffset, message };
}

async function restorePointFaults(
  stored: StoredPartition,
  state: ArchiveState,
): Promise<readonly ObjectFault[]> {
  const clusterIds = state.homes.map(({ clusterId }) => clusterId).toReversed();
  const prefix = restorePointsPrefix(clusterIds[0] ?? "", stored.place);
  const found = { isMissing: false };
  const damage = await damageOf(async () => {
    found.isMissing = (await stored.restorePoint(clusterIds)) === undefined;
  });
  if (damage === undefined && !found.isMissing) return [];
  const message = damage ?? `the archive has no object whose name begins with ${prefix}`;
  const range = { fromOffset: state.startOffset, endOffset: state.startOffset };
  return [{ object: prefix, ...found, isMark: true, ...range, message }];
}
