import { listAll, UNFINISHED_PREFIX } from "@stratalog/object-store";
import { type ArchiveState, owesBase } from "../core/archive-state.ts";
import {
  type ArchivePlace,
  generationPrefixes,
  holdsRecords,
  parseObjectName,
  partitionFolder,
} from "../core/object-name.ts";
import {
  baseFolder,
  erasedOffsetOfNote,
  restorePointName,
  restorePointsPrefix,
} from "../core/restore-points.ts";
import { startNotesPrefix } from "../core/start-notes.ts";
import type { Bucket } from "./bucket.ts";

/** A partition's archive, as its leader sees it. */
interface LedArchive {
  readonly bucket: Bucket;
  readonly place: ArchivePlace;
  readonly state: ArchiveState;
  /** The generations below this one were in a store that is lost. */
  readonly firstGeneration: number;
  /** Whether the topic has turned this generation off. */
  readonly isEnding: boolean;
  readonly isPaused: boolean;
  readonly trouble: string | undefined;
  /** The base that is being uploaded. */
  openBase(): { readonly folder: string; readonly erasedOffset: number } | undefined;
  /** Repeats the deletions, which may have come before a late upload. */
  sweep(): void;
}

/**
 * Why the archive may still have records that the mark at `offset` removes. Every replica must have
 * carried out the mark before `unsettled` was collected, so that later uploads have no such record.
 * Rejects with a `StoreFailure`.
 */
export async function erasureWaitIn(
  archive: LedArchive,
  { offset, unsettled }: { readonly offset: number; readonly unsettled: readonly string[] },
): Promise<string | undefined> {
  const { bucket, place, state } = archive;
  const isRunning = state.isOn && !archive.isEnding;
  if (state.isOn && state.turn < archive.firstGeneration) {
    return "the archive has not begun again in the store that replaces the lost one";
  }
  if (isRunning && owesBase(state, offset + 1)) return baseWait(archive);
  const late = unsettled.find((name) => !isErased(archive, offset, name));
  if (late !== undefined) return `an upload may still arrive in the archive: ${late}`;
  if (bucket.store.url.startsWith("file:")) {
    // A broker that crashed in an upload has left a file, whose name does not show its partition.
    const [file] = await bucket.store.list(UNFINISHED_PREFIX);
    if (file !== undefined) return `the archive has an unfinished upload: ${file.name}`;
  }
  let restorePoint = "";
  for (const prefix of generationPrefixes(bucket.clusterId, place)) {
    for await (const { name } of listAll(bucket.store, prefix)) {
      if (name.startsWith(restorePointsPrefix(bucket.clusterId, place))) restorePoint = name;
      // A start note may lead a restore to deleted records under an earlier cluster id.
      const isNote = name.startsWith(startNotesPrefix(bucket.clusterId, place));
      if (!isNote && (!holdsRecords(name) || isErased(archive, offset, name))) continue;
      archive.sweep();
      return objectWait(archive, name);
    }
  }
  // A directory that is not mounted looks empty too.
  await bucket.verify();
  // An older restore point may lead to the objects of an earlier cluster id.
  if (isRunning && restorePoint < restorePointName(bucket.clusterId, place, state)) {
    archive.sweep();
    return withTrouble(archive, "the archive's restore point has not been rewritten yet");
  }
  const old = bucket.mayKeepVersions ? await findOldVersion(archive, offset) : undefined;
  return old === undefined
    ? undefined
    : `the bucket has versioning, and keeps an old version of ${old}: it goes when a lifecycle ` +
        "rule (NoncurrentVersionExpiration) expires it, or when you delete it";
}

/** Finds a deleted object that may have records which the mark removes, and can still be read. */
async function findOldVersion(archive: LedArchive, offset: number): Promise<string | undefined> {
  const { bucket, place } = archive;
  // The first such object of each folder, until the folder's note clears it.
  const suspects = new Map<string, string>();
  for (const prefix of generationPrefixes(bucket.clusterId, place)) {
    for await (const listed of listAll(bucket.store, prefix, { oldVersions: true })) {
      const { name } = listed;
      const folder = name.slice(0, name.lastIndexOf("/") + 1);
      if ((erasedOffsetOfNote(name) ?? 0) > offset) suspects.delete(folder);
      const isEarlier = (parseObjectName(folder, listed)?.firstOffset ?? Infinity) < offset;
      if (isEarlier && !suspects.has(folder) && !isErased(archive, offset, name)) {
        suspects.set(folder, name);
      }
    }
  }
  const [first] = suspects.values();
  return first;
}

/** Whether an object, or a base's folder, is known to have no record that the mark removes. */
function isErased(archive: LedArchive, offset: number, name: string): boolean {
  const { bucket, place, state } = archive;
  const { base } = state;
  if (base === undefined || (base.erasedOffset ?? 0) <= offset) return false;
  if (name.startsWith(baseFolder(place, base))) return true;
  const open = archive.openBase();
  if (open !== undefined && name.startsWith(open.folder)) return open.erasedOffset > offset;
  const folder = partitionFolder(bucket.clusterId, place);
  const object = name.startsWith(folder)
    ? parseObjectName(folder, { name, sizeBytes: 0 })
    : undefined;
  return object !== undefined && object.firstOffset >= base.endOffset;
}

function baseWait(archive: LedArchive): string {
  const wait = "the partition has not been uploaded to the archive again without the records";
  return archive.isPaused
    ? `${wait}: remote.log.copy.disable has paused the uploads`
    : withTrouble(archive, wait);
}

function objectWait(archive: LedArchive, name: string): string {
  const { bucket, place, firstGeneration } = archive;
  const lostFolders = Array.from({ length: firstGeneration }, (_, generation) =>
    partitionFolder(bucket.clusterId, { ...place, generation }),
  );
  const lost = lostFolders.find((folder) => name.startsWith(folder));
  return lost === undefined
    ? withTrouble(archive, `the archive has not deleted ${name} yet`)
    : `the store has objects from before it was replaced, which no broker deletes: delete ${lost}`;
}

function withTrouble({ trouble }: LedArchive, wait: string): string {
  return trouble === undefined ? wait : `${wait}: ${trouble}`;
}
