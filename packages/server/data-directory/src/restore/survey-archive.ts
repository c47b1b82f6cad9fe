import {
  type ArchiveState,
  type Backup,
  type BackupSeries,
  clockBackupShape,
  currentGaps,
  findDamagedObjects,
  findMissingObjects,
  inferRestorePoint,
  isDamage,
  listBackups,
  partitionFolder,
  readNewestIntact,
  restoredState,
  restorePointAt,
  skipGap,
  slowClocksAt,
  type StoredObject,
  StoredPartition,
  withGaps,
} from "@stratalog/archive";
import { present, Semaphore } from "@stratalog/base";
import { groupsBackupShape } from "@stratalog/coordinators";
import { GROUPS_TOPIC } from "@stratalog/groups";
import {
  hasCleanupPolicy,
  idWindowMsOf,
  isArchived,
  type MetadataImage,
  staysWhole,
  topicByName,
  type TopicImage,
  topicsByName,
} from "@stratalog/metadata";
import type { ObjectStore } from "@stratalog/object-store";
import type { ArchivedPartition, ArchiveSurvey, SurveyedBackup } from "./archive-survey.ts";
import { idWindow, type ObjectFilter, type RestoreTime } from "./id-window.ts";
import { estimatePlainBytes } from "./plain-size.ts";

const PARALLEL_PARTITIONS = 16;

/** How far a survey or a download has come. */
export interface ArchiveProgress {
  /** Milliseconds are those of the wait before a take-over. */
  readonly unit: "partitions" | "bytes" | "milliseconds";
  readonly done: number;
  readonly total: number;
}

/** An object store, for a command that runs without a broker. */
export interface ArchiveSource {
  readonly store: ObjectStore;
  /** Interrupts the wait before a take-over. */
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: ArchiveProgress) => void) | undefined;
}

interface SurveyOptions {
  readonly nowMs: number;
  /** Later backups of offsets are passed over, and records that were deleted later come back. */
  readonly backupsAtMs?: number | undefined;
  /** Whether a partition continues after a lost object. Otherwise it ends there. */
  readonly allowsGaps?: boolean | undefined;
  /** The only topic to survey. All of its records count as downloads. */
  readonly onlyTopic?: TopicImage;
}

/**
 * Lists what the store has of the archived topics and of the groups.
 * Rejects with a `StoreFailure`.
 */
export async function surveyArchive(
  { store, onProgress }: ArchiveSource,
  image: MetadataImage,
  options: SurveyOptions,
): Promise<ArchiveSurvey> {
  const { backupsAtMs = Infinity } = options;
  const earlier = image.archive?.earlier.map(({ clusterId }) => clusterId) ?? [];
  const clusterIds = [present(image.clusterId, "the cluster's id"), ...earlier];
  const places = (options.onlyTopic ? [options.onlyTopic] : topicsByName(image))
    .filter(({ config }) => isArchived(config))
    .flatMap((topic) => topic.partitions.map(({ partition }) => ({ topic, partition })));
  const clockBackups = await latestSeries(store, clusterIds, "clocks");
  const clocks = await readNewestIntact(store, clockBackups, clockBackupShape);
  const slowClocks = clocks.intact ? slowClocksAt(clocks.intact.content, options.nowMs) : [];
  const semaphore = new Semaphore(PARALLEL_PARTITIONS);
  let done = 0;
  const partitions = await Promise.all(
    places.map(async ({ topic, partition }) => {
      const place = { topicId: topic.topicId, partition, generation: topic.archiveGeneration ?? 0 };
      const stored = new StoredPartition(store, place);
      const found = await semaphore.run(() =>
        surveyPartition(stored, topic, clusterIds, { ...options, slowClocks }),
      );
      onProgress?.({ unit: "partitions", done: ++done, total: places.length });
      return found;
    }),
  );
  const groups: { partition: number; backup: SurveyedBackup }[] = [];
  const damagedBackups = [...clocks.damaged];
  for (const { partition } of topicByName(image, GROUPS_TOPIC)?.partitions ?? []) {
    const backups = await latestSeries(store, clusterIds, `groups-${partition}`, backupsAtMs);
    const { damaged, intact } = await readNewestIntact(store, backups, groupsBackupShape);
    damagedBackups.push(...damaged);
    if (intact === undefined) continue;
    const { name, takenMs } = intact.backup;
    groups.push({ partition, backup: { name, takenMs } });
  }
  return {
    partitions,
    groups,
    ...(slowClocks.length > 0 && { slowClocks }),
    ...(damagedBackups.length > 0 && { damagedBackups }),
  };
}

/** The backups up to `atMs`, under the first of the ids that has any. */
async function latestSeries(
  store: ObjectStore,
  clusterIds: readonly string[],
  series: BackupSeries,
  atMs = Infinity,
): Promise<readonly Backup[]> {
  for (const clusterId of clusterIds) {
    const all = await listBackups(store, clusterId, series);
    const backups = all.filter(({ takenMs }) => takenMs <= atMs);
    if (backups.length > 0) return backups;
  }
  return [];
}

async function surveyPartition(
  stored: StoredPartition,
  topic: TopicImage,
  clusterIds: readonly string[],
  options: SurveyOptions & RestoreTime,
): Promise<ArchivedPartition> {
  const { nowMs, backupsAtMs, allowsGaps = false } = options;
  const { topicId, partition, generation } = stored.place;
  const isWhole = staysWhole(topic.config);
  // A cluster that still runs may have replaced the mark between the listing and the read.
  const written = await intactMark(stored, clusterIds).then(
    (one) => one ?? intactMark(stored, clusterIds),
  );
  const blank = initialRestorePoint(present(clusterIds[0], "an id"), generation, nowMs);
  const guessed =
    written === undefined ? await inferRestorePoint(stored, clusterIds, blank) : undefined;
  const current = { ...(written ?? guessed ?? blank), isWhole };
  const mark =
    backupsAtMs === undefined ? current : await restorePointAt(stored, current, backupsAtMs);
  const isAllLocal = isWhole || options.onlyTopic !== undefined;
  const isLocal = isAllLocal ? () => true : await idWindowOf(stored, mark, topic, options);
  const skipped = allowsGaps ? await findLostObjects(stored, mark, isLocal) : [];
  const run = await followObjects(stored, withGaps(mark, skipped), isLocal);
  const { last, state, isContinued, localOffset, downloadBytes } = run;
  const { startOffset, endOffset } = state;
  const knownEndOffset = Math.max(mark.endOffset, await endBehindHole(stored, mark, endOffset));
  const lostObjects = knownEndOffset > endOffset ? await findMissingObjects(stored, mark) : skipped;
  const local = { ...state, startOffset: localOffset };
  const plainBytes = await estimatePlainBytes(stored, local, downloadBytes);
  const hasGaps = currentGaps(state).length > 0;
  // The mark's time may be that of records behind a hole.
  const newest = last ?? (endOffset >= mark.endOffset && !hasGaps ? mark : undefined);
  const upToMs = Math.min(newest?.maxTimestampMs || Infinity, last?.closedMs ?? Infinity);
  const mayBeIncomplete = guessed !== undefined || hasGaps || endOffset < mark.completeOffset;
  const isCompacted = hasCleanupPolicy(topic.config, "compact");
  return {
    topicId,
    partition,
    state,
    isContinued,
    localOffset,
    downloadBytes,
    ...(plainBytes > downloadBytes && { plainBytes }),
    ...(upToMs < Infinity && { upToMs }),
    knownEndOffset,
    ...(startOffset < current.startOffset && { deletedEndOffset: current.startOffset }),
    ...(lostObjects.length > 0 && { lostObjects }),
    isInconsistent: isCompacted && startOffset < endOffset && mayBeIncomplete,
    ...(guessed && { isGuessed: true }),
    queues: await queuesOf(stored, topic, last),
  };
}

/** A tiered partition needs on its disk only the records whose message ids still count. */
async function idWindowOf(
  stored: StoredPartition,
  mark: ArchiveState,
  { config }: TopicImage,
  { allowsGaps = false, ...time }: SurveyOptions & RestoreTime,
): Promise<ObjectFilter> {
  const windowMs = idWindowMsOf(config);
  if (windowMs === 0) return () => false;
  const missing = allowsGaps ? await findMissingObjects(stored, mark) : [];
  const { last } = await followObjects(stored, withGaps(mark, missing), () => false);
  return idWindow(windowMs, last, time);
}

async function intactMark(stored: StoredPartition, clusterIds: readonly string[]) {
  try {
    return await stored.restorePoint(clusterIds);
  } catch (error) {
    if (isDamage(error)) return undefined;
    throw error;
  }
}

/** Stands for a mark that was never written. */
function initialRestorePoint(clusterId: string, generation: number, begunMs: number): ArchiveState {
  const tip = { endOffset: 0, totalBytes: 0, maxTimestampMs: 0, completeOffset: 0 };
  const homes = [{ clusterId, fromOffset: 0 }];
  return { turn: generation, isOn: true, isWhole: false, begunMs, homes, startOffset: 0, ...tip };
}

/** Finds all missing objects, and the damaged ones among those that a restore downloads. */
async function findLostObjects(stored: StoredPartition, mark: ArchiveState, isLocal: ObjectFilter) {
  const missing = await findMissingObjects(stored, mark);
  const { state, localOffset } = await followObjects(stored, withGaps(mark, missing), isLocal);
  const damaged = await findDamagedObjects(stored, { ...state, startOffset: localOffset });
  return [...missing, ...damaged].toSorted((a, b) => a.fromOffset - b.fromOffset);
}

/** Follows base and chain to their end. All objects from the first that `isLocal` are local. */
async function followObjects(stored: StoredPartition, mark: ArchiveState, isLocal: ObjectFilter) {
  let last: StoredObject | undefined;
  let [localOffset, downloadBytes] = [mark.startOffset, 0];
  const take = (object: StoredObject): void => {
    last = object;
    if (downloadBytes > 0 || isLocal(object)) downloadBytes += object.sizeBytes;
    else localOffset = object.endOffset;
  };
  try {
    for await (const object of stored.base(mark)) take(object);
  } catch (error) {
    if (!isDamage(error)) throw error;
    const endOffset = skipGap(mark, last?.endOffset ?? mark.startOffset);
    const state = { ...mark, endOffset, maxTimestampMs: last?.maxTimestampMs ?? 0 };
    return { last, state, isContinued: false, localOffset, downloadBytes };
  }
  const lastOfBase = last;
  for await (const object of stored.chain(mark)) take(object);
  const state = restoredState(mark, last === lastOfBase ? undefined : last);
  return { last, state, isContinued: true, localOffset, downloadBytes };
}

/** The end of the objects that do not follow an offset without a hole; else that offset. */
async function endBehindHole(
  stored: StoredPartition,
  { homes }: ArchiveState,
  offset: number,
): Promise<number> {
  const folder = partitionFolder(present(homes.at(-1), "a home").clusterId, stored.place);
  let endOffset = offset;
  for await (const object of stored.objects(folder, offset)) {
    // A cluster that still runs has uploaded it meanwhile.
    if (object.firstOffset <= offset) return offset;
    endOffset = object.endOffset;
  }
  return endOffset;
}

async function queuesOf(
  stored: StoredPartition,
  { queues = [] }: TopicImage,
  last: StoredObject | undefined,
): Promise<ArchivedPartition["queues"]> {
  if (queues.length === 0 || last === undefined) return [];
  try {
    const { queues: known } = await stored.head(last);
    return queues.map(({ number: queue, from, firstPartitionCount }) => {
      // A queue that the last object does not know was opened behind it.
      const isLatest = from === "latest" && stored.place.partition < firstPartitionCount;
      const doneOffset = isLatest ? last.endOffset : 0;
      return known.find((one) => one.queue === queue) ?? { queue, doneOffset };
    });
  } catch (error) {
    if (isDamage(error)) return [];
    throw error;
  }
}
