import type { GroupNumber } from "@stratalog/base";
import {
  EarlierRuns,
  loadImage,
  loadWitnessRecord,
  STORED_METADATA_PREFIX,
  type WitnessRecord,
} from "@stratalog/controller";
import { BrokerDirectory, endRecovery } from "@stratalog/data-directory";
import { type CompactionFilter, LogStore } from "@stratalog/log-store";
import type { ArchiveStore } from "@stratalog/replicas";
import { StateSnapshotStore } from "@stratalog/state-machine";
import type { StartCheck, StoredState } from "../access/start-check.ts";
import type { BrokerConfig } from "../config/broker-config.ts";
import { DiskBallast } from "../directory/disk-ballast.ts";
import { FreeSpace } from "../directory/free-space.ts";
import { GuardedKeyValueStore } from "../directory/guarded-key-value-store.ts";
import { KeptFiles } from "../directory/kept-files.ts";
import { emptyIfGivenUp } from "../directory/rejoin.ts";
import type { Environment } from "../environment.ts";
import { fileShares } from "./file-shares.ts";
import type { StopStep } from "./stop-order.ts";
import type { StopSequence } from "./stop-sequence.ts";

/** The durable state of a broker. */
export interface Storage {
  readonly directory: BrokerDirectory;
  readonly logs: LogStore;
  readonly filter: CompactionFilter;
  readonly runs: EarlierRuns;
  /** As the last run left it. */
  readonly witnessRecord: WitnessRecord;
  readonly freeSpace: FreeSpace;
  readonly keptFiles: KeptFiles;
  /** The archive's store. Nothing runs in it before its first call. */
  readonly objects: ArchiveStore | undefined;
}

interface StorageHooks {
  readonly startCheck: StartCheck;
  readonly onDamaged: (group: GroupNumber, reason: string) => void;
}

/**
 * Locks the data directory and recovers the logs. Rejects with DIRECTORY_IN_USE,
 * DIRECTORY_UNUSABLE, STORAGE_DAMAGED or UNSUPPORTED_VERSION, and with INVALID_CONFIG when the disk
 * is too small for its reserve, the keys of the archive are missing, or `startCheck` refuses.
 */
export async function openStorage(
  environment: Environment,
  config: BrokerConfig,
  stops: StopSequence<StopStep>,
  { startCheck, onDamaged }: StorageHooks,
): Promise<Storage> {
  const { fileSystem, random, clock, timers, logger } = environment;
  const objects = config.archive && environment.openObjectStore(config.archive);
  stops.add("object store", () => objects?.close());
  if (startCheck.dependsOnMode && !(await BrokerDirectory.exists(fileSystem, config.dataDir)))
    startCheck.checkStored(undefined);
  let checkFreeSpace = (): Promise<void> => Promise.resolve();
  // The ballast is a file that is deleted to make room when the disk is completely full.
  const ballast = new DiskBallast({
    fileSystem,
    directory: config.dataDir,
    reserveBytes: config.storage.diskReserveBytes,
    onFull: () => checkFreeSpace(),
    random: random.fork("ballast"),
    timers: environment.steadyTime.timers,
    logger: logger.child({ part: "disk" }),
  });
  stops.add("ballast", () => ballast.stop());
  const directory = await BrokerDirectory.open({
    path: config.dataDir,
    brokerId: config.nodeId,
    fileSystem,
    random,
    featureLevelMax: environment.featureLevels.max,
    openKeyValueStore: (path) => openKeyValueStore(environment, config, ballast, path),
  });
  stops.add("data directory", () => directory.close());
  if (startCheck.dependsOnMode) startCheck.checkStored(await storedStateOf(directory));
  // Refuses a directory in which `strata cluster recover` was interrupted.
  await endRecovery(directory.keyValue, config.dataDir);
  await directory.markForLogStore();
  const keptFiles = watchKeptFiles(environment, config);
  stops.add("kept files", () => keptFiles.stop());
  const filter = environment.openCompactionFilter(fileSystem, config.cleaner.keyBytes);
  stops.add("cleaner thread", () => filter.stop?.());
  const startMs = clock.monotonicMs();
  const logs = await LogStore.open({
    fileSystem,
    keyValue: directory.keyValue,
    clock,
    timers,
    logger: logger.child({ part: "log-store" }),
    directory: config.dataDir,
    onFatal: (error) => environment.onFatal("the log store cannot write", error),
    onDamaged,
    ...(filter.compress && { compress: filter.compress }),
    openFilesMax: fileShares(environment.openFileLimit).segmentFiles,
    ...config.storage,
    indexCacheBytes: config.buffers.segmentIndexBytes,
    segmentBytes: config.topicDefaults.segmentBytes,
    onKept: () => keptFiles.refresh(),
  });
  stops.add("log store", () => logs.close());
  keptFiles.refresh();
  checkFreeSpace = () => logs.checkFreeSpace();
  const durationMs = Math.round(clock.monotonicMs() - startMs);
  logger.info({ groups: logs.groups().length, durationMs }, "logs recovered");
  const runs = await EarlierRuns.open(directory.keyValue, recoveredBatch(logs));
  const witnessRecord = await loadWitnessRecord(directory.keyValue, directory.identity.clusterId);
  const freeSpace = new FreeSpace({
    fileSystem,
    directory: config.dataDir,
    timers: environment.steadyTime.timers,
  });
  stops.add("free space", () => freeSpace.stop());
  return { directory, logs, filter, runs, witnessRecord, freeSpace, keptFiles, objects };
}

async function storedStateOf(directory: BrokerDirectory): Promise<StoredState> {
  const { identity, featureLevel, keyValue } = directory;
  const { image } = await loadImage(new StateSnapshotStore(keyValue, STORED_METADATA_PREFIX));
  return { identity, featureLevel, image };
}

function watchKeptFiles(environment: Environment, config: BrokerConfig): KeptFiles {
  return new KeptFiles({
    brokerId: config.nodeId,
    fileSystem: environment.fileSystem,
    directory: config.dataDir,
    timers: environment.steadyTime.timers,
    logger: environment.logger.child({ part: "disk" }),
  });
}

/** Opens the store, which locks the data directory, and empties a directory that was given up. */
async function openKeyValueStore(
  environment: Environment,
  { dataDir }: BrokerConfig,
  ballast: DiskBallast,
  path: string,
): Promise<GuardedKeyValueStore> {
  await ballast.open();
  const store = new GuardedKeyValueStore(await environment.openKeyValueStore(path), {
    reserve: (bytes) => ballast.reserve(bytes),
    onFailed: (error) => environment.onFatal("the key-value store cannot write", error),
  });
  try {
    await emptyIfGivenUp(environment.fileSystem, dataDir, store);
    return store;
  } catch (error) {
    await store.close();
    throw error;
  }
}

/** How far the last run came, for a store that was just opened. */
function recoveredBatch(logs: LogStore): number {
  // A damaged write-ahead log closes every replica, so no peer needs to refuse this directory.
  const isAllDamaged =
    logs.groups().length > 0 && logs.groups().every(({ state }) => state === "damaged");
  // Opening has added one batch.
  return isAllDamaged ? Number.MAX_SAFE_INTEGER : Math.max(1, logs.syncedBatch - 1);
}
