import { access, constants, cp, mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { CodedError, type KeyValueStore, type TopicId } from "@stratalog/base";
import { loadImage, STORED_METADATA_PREFIX } from "@stratalog/controller";
import { hasListedLock, LevelKeyValueStore } from "@stratalog/level-store";
import {
  type Frame,
  type GroupDescriptor,
  inspectLogs,
  listKept,
  type LogHole,
  type LogReport,
  NodeFileSystem,
} from "@stratalog/log-store";
import { shownTopicName, storedTopic } from "@stratalog/metadata";
import { TransactionScan } from "@stratalog/partition";
import { decodeBatch } from "@stratalog/record-batch";
import { StateSnapshotStore } from "@stratalog/state-machine";
import { exportSetAside, type OldFilesReport } from "./export-set-aside.ts";

/** A record as stored in a data directory. */
export interface StoredRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: bigint;
  readonly timestampMs: number;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[];
}

/**
 * Reads a stopped broker's data directory without changing it. Opening LevelDB changes its files,
 * so a copy is opened, under the lock of the original. Rejects with DIRECTORY_IN_USE while a broker
 * has it open, with DIRECTORY_UNUSABLE when it is not a data directory, and with STORAGE_DAMAGED
 * when its checkpoints cannot be read.
 */
export function inspectDataDirectory(
  path: string,
  onFrame?: (frame: Frame, group: GroupDescriptor) => void,
): Promise<LogReport> {
  return withDirectory(path, (deps) => inspectLogs({ ...deps, ...(onFrame && { onFrame }) }));
}

interface DirectoryDependencies {
  readonly fileSystem: NodeFileSystem;
  readonly keyValue: KeyValueStore;
  readonly directory: string;
}

async function withDirectory<T>(
  path: string,
  use: (deps: DirectoryDependencies) => Promise<T>,
): Promise<T> {
  const directory = resolve(path);
  await refuseOpenDirectory(directory);
  const fileSystem = new NodeFileSystem();
  return withStoreCopy(directory, "locked", (keyValue) => use({ fileSystem, keyValue, directory }));
}

/**
 * Opens a copy of a directory's key-value store. "locked" keeps a broker from starting meanwhile.
 * "unlocked" allows a running one, whose writes may make the copy fail.
 */
export async function withStoreCopy<T>(
  directory: string,
  original: "locked" | "unlocked",
  use: (store: KeyValueStore) => Promise<T>,
): Promise<T> {
  const scratch = await mkdtemp(join(tmpdir(), "strata-log-"));
  try {
    const copy = join(scratch, "kv");
    await cp(join(directory, "kv"), copy, { recursive: true });
    if (original === "locked") await shareLock(directory, copy);
    const keyValue = await openCopy(directory, copy);
    try {
      return await use(keyValue);
    } finally {
      await keyValue.close();
    }
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

interface ExportOptions {
  /** Default: all. */
  readonly topics?: readonly string[] | undefined;
  /** Reads all files that were set aside, and no others. */
  readonly isSetAsideOnly?: boolean | undefined;
  /** Reads only the files that are kept for an operator. The broker may be running. */
  readonly isKeptOnly?: boolean | undefined;
  /** Passes only the records whose transaction's outcome is not in the files. */
  readonly isUndecidedOnly?: boolean | undefined;
}

type PartitionLog = Pick<GroupDescriptor, "group" | "replicaEpoch"> &
  Pick<StoredRecord, "topic" | "partition">;

type FrameHandler = (frame: Frame, log: PartitionLog) => void;
type ReadReport = Omit<ExportReport, "undecided" | "holes">;
type Place = Pick<StoredRecord, "topic" | "partition">;

/** What an export has read. */
export interface ExportReport extends LogReport {
  readonly oldFiles: readonly OldFilesReport[];
  /** From where on records may belong to a transaction whose end is not in these files. */
  readonly undecided: readonly (Place & {
    readonly offset: bigint;
    readonly isExported: boolean;
  })[];
  /** What is missing from the exported logs. */
  readonly holes: readonly (Place & LogHole)[];
}

/**
 * Passes every intact record of the partitions' segments to `onRecord`, partition by partition in
 * order of offsets, but no aborted one. A partition without records here is read from the latest
 * files that were set aside.
 */
export async function exportDataDirectory(
  path: string,
  onRecord: (record: StoredRecord) => void,
  options: ExportOptions = {},
): Promise<ExportReport> {
  const scans = new Map<string, { log: PartitionLog; scan: TransactionScan }>();
  const scanOf = (log: PartitionLog): TransactionScan => {
    const key = keyOf(log);
    return scans.getOrInsertComputed(key, () => ({ log, scan: new TransactionScan() })).scan;
  };
  const exportBy = async (read: (take: FrameHandler) => Promise<ReadReport>) => {
    // An outcome follows its records in the log, at any distance, so the files are read twice.
    const holes = holesOf(await read((frame, log) => scanOf(log).take(frame)), options);
    const damaged = new Set(holes.map(({ log }) => keyOf(log)));
    const { isUndecidedOnly = false } = options;
    // A hole or a lost entry may hide the abort of a transaction, however long ago that ended.
    const passesUndecided = (log: PartitionLog) =>
      isUndecidedOnly || !(damaged.has(keyOf(log)) || scanOf(log).hasLostEntries);
    const report = await read(({ kind, payload }, log) => {
      if (kind !== "data") return;
      const outcome = scanOf(log).outcomeOf(payload);
      if (outcome === "aborted") return;
      if (outcome === "committed" ? isUndecidedOnly : !passesUndecided(log)) return;
      const { topic, partition } = log;
      for (const record of decodeBatch(payload)) {
        onRecord({ ...record, topic, partition, offset: BigInt(record.offset) });
      }
    });
    const undecided = [...scans.values()].flatMap(({ log, scan }) => {
      const { undecidedOffset } = scan;
      if (undecidedOffset === undefined) return [];
      return { ...placeOf(log), offset: BigInt(undecidedOffset), isExported: passesUndecided(log) };
    });
    return {
      ...report,
      undecided,
      holes: holes.map(({ log, hole }) => ({ ...placeOf(log), ...hole })),
    };
  };
  if (options.isKeptOnly === true)
    return exportBy((take) => readKept(resolve(path), options, take));
  return withDirectory(path, (deps) => exportBy((take) => readPartitions(deps, options, take)));
}

/** Files that were set aside may have another history of the same partition. */
function keyOf({ group, replicaEpoch }: PartitionLog): string {
  return `${group}-${replicaEpoch}`;
}

function placeOf({ topic, partition }: Place): Place {
  return { topic, partition };
}

/** The holes of the logs that an export reads. */
function holesOf(
  { groups, oldFiles }: ReadReport,
  { topics, isSetAsideOnly = false }: ExportOptions,
): readonly { readonly log: PartitionLog; readonly hole: LogHole }[] {
  const current = groups.flatMap(({ descriptor, holes }) => {
    const { topic, partition } = descriptor;
    if (isSetAsideOnly || topic === undefined || partition === undefined) return [];
    return topics?.includes(topic) === false ? [] : { ...descriptor, topic, partition, holes };
  });
  return [...current, ...oldFiles].flatMap((log) => log.holes.map((hole) => ({ log, hole })));
}

/** Passes the frames of the kept logs. No broker changes those, so no lock is needed. */
async function readKept(
  directory: string,
  { topics }: ExportOptions,
  onFrame: FrameHandler,
): Promise<ReadReport> {
  await access(join(directory, "groups")).catch((cause: unknown) => {
    throw unusable(directory, cause);
  });
  const fileSystem = new NodeFileSystem();
  const oldFiles = await exportSetAside({
    fileSystem,
    keyValue: undefined,
    directory,
    isWanted: (topic) => topics?.includes(topic) !== false,
    shouldRead: () => true,
    onFrame,
  });
  const message = "these files do not name their topic; stop the broker and use --set-aside";
  const unnamed = (await listKept(fileSystem, directory))
    .filter(({ descriptor }) => descriptor === undefined)
    .map(({ folder }) => ({ path: folder, position: 0, message }));
  const problems = [...unnamed, ...oldFiles.flatMap((files) => files.problems)];
  return { groups: [], wal: [], batchesToReplay: 0, problems, oldFiles };
}

/** Passes the frames of the partitions that an export wants. */
async function readPartitions(
  deps: DirectoryDependencies,
  { topics, isSetAsideOnly = false }: ExportOptions,
  take: FrameHandler,
): Promise<ReadReport> {
  const isWanted = (topic: string): boolean => topics?.includes(topic) !== false;
  const exported = new Set<number>();
  const onFrame = (frame: Frame, log: Omit<GroupDescriptor, "kind">): void => {
    const { group, replicaEpoch, topic, partition } = log;
    if (topic === undefined || partition === undefined) return;
    if (frame.kind === "data") exported.add(group);
    take(frame, { group, replicaEpoch, topic, partition });
  };
  const withPresentName = await presentNames(deps.keyValue);
  const report = await inspectLogs({
    ...deps,
    onFrame: (frame, descriptor) => {
      const log = withPresentName(descriptor);
      if (!isSetAsideOnly && isWanted(log.topic ?? "")) onFrame(frame, log);
    },
  });
  const shouldRead = (group: number): boolean => isSetAsideOnly || !exported.has(group);
  const oldFiles = await exportSetAside({ ...deps, isWanted, shouldRead, onFrame });
  const problems = [...report.problems, ...oldFiles.flatMap((files) => files.problems)];
  const groups = report.groups.map((each) => ({
    ...each,
    descriptor: withPresentName(each.descriptor),
  }));
  return { ...report, groups, problems, oldFiles };
}

/**
 * A log knows only the name that its topic had when the log was created. By that name, an export
 * would mix a deleted or renamed topic with the one that has its name now.
 */
async function presentNames(
  keyValue: KeyValueStore,
): Promise<(log: GroupDescriptor) => GroupDescriptor> {
  const snapshots = new StateSnapshotStore(keyValue, STORED_METADATA_PREFIX);
  // Damaged metadata must not keep anyone from saving the records.
  const stored = await loadImage(snapshots).catch(() => undefined);
  return (log) => {
    // The cast is safe: a malformed id finds no topic.
    const topic = stored && storedTopic(stored.image, (log.topicId ?? "") as TopicId);
    return topic === undefined ? log : { ...log, topic: shownTopicName(topic) };
  };
}

/**
 * Links the copy's lock file to the original. LevelDB then detects a running broker, even in
 * another container, and no broker can start during the inspection. Does nothing without write
 * access to the original, since locking needs it.
 */
async function shareLock(directory: string, copy: string): Promise<void> {
  const lock = join(directory, "kv", "LOCK");
  const isWritable = await access(lock, constants.W_OK).then(
    () => true,
    () => false,
  );
  if (!isWritable) return;
  await rm(join(copy, "LOCK"), { force: true });
  await symlink(lock, join(copy, "LOCK"));
}

async function openCopy(directory: string, copy: string): Promise<LevelKeyValueStore> {
  try {
    return await LevelKeyValueStore.open(copy);
  } catch (error) {
    throw CodedError.from(error).code === "DIRECTORY_IN_USE" ? inUse(directory) : error;
  }
}

function unusable(directory: string, cause: unknown): CodedError {
  const message = `${directory} is not a broker's data directory`;
  return new CodedError("DIRECTORY_UNUSABLE", message, { cause });
}

function inUse(directory: string): CodedError {
  return new CodedError("DIRECTORY_IN_USE", `${directory} is in use: stop its broker first`);
}

/**
 * Refuses a directory whose LevelDB lock is in /proc/locks, which lists the locks of this
 * container. Just trying to lock would miss a broker in this same process: a process can take its
 * own lock a second time, and releasing one releases both.
 */
async function refuseOpenDirectory(directory: string): Promise<void> {
  const isLocked = await hasListedLock(join(directory, "kv", "LOCK")).catch((cause: unknown) => {
    throw unusable(directory, cause);
  });
  if (isLocked) throw inUse(directory);
}
