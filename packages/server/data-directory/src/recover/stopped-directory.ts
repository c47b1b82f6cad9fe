import {
  type Clock,
  CodedError,
  type KeyValueStore,
  type Logger,
  type Random,
  type Timers,
} from "@stratalog/base";
import { type FileSystem, LogStore } from "@stratalog/log-store";
import { BrokerDirectory } from "../directory/broker-directory.ts";

/** The part of a broker's environment that opens its data directory. */
export interface DiskEnvironment {
  readonly fileSystem: FileSystem;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly featureLevels: { readonly max: number };
  openKeyValueStore(directory: string): Promise<KeyValueStore>;
}

/** The data directory of a stopped broker, locked while it is open. */
export interface StoppedDirectory {
  readonly directory: BrokerDirectory;
  readonly fileSystem: FileSystem;
  readonly clock: Clock;
  readonly logs: LogStore;
  /** Rejects when the log store cannot write. Its pending writes then never end. */
  readonly failure: Promise<never>;
  close(): Promise<void>;
}

/** A recovery writes little, and the disk may be nearly full. */
const WAL_FILE_BYTES = 1_048_576;

/**
 * Opens a directory for an offline recovery. Like a start, it replays the write-ahead log, which
 * leaves the entries of every log as they are. Rejects with DIRECTORY_IN_USE, DIRECTORY_UNUSABLE,
 * STORAGE_DAMAGED or UNSUPPORTED_VERSION.
 */
export async function openStoppedDirectory(
  environment: DiskEnvironment,
  path: string,
): Promise<StoppedDirectory> {
  const directory = await BrokerDirectory.openExisting(directoryOptions(environment, path));
  try {
    if (directory.identity.clusterId === undefined) {
      throw new CodedError(
        "DIRECTORY_UNUSABLE",
        `${path} was never part of a cluster: leave it out`,
      );
    }
    return await openLogs(environment, directory);
  } catch (error) {
    await directory.close();
    throw error;
  }
}

export function directoryOptions(environment: DiskEnvironment, path: string) {
  const { fileSystem, random, featureLevels } = environment;
  const openKeyValueStore = (at: string) => environment.openKeyValueStore(at);
  return { path, fileSystem, random, featureLevelMax: featureLevels.max, openKeyValueStore };
}

/** Opens the logs of a locked directory. Closing the result closes the directory too. */
export async function openLogs(
  { fileSystem, clock, timers, logger }: DiskEnvironment,
  directory: BrokerDirectory,
): Promise<StoppedDirectory> {
  const failure = Promise.withResolvers<never>();
  // Prevents an unhandled rejection: only callers that write await `failure`.
  failure.promise.catch(() => {});
  await directory.markForLogStore();
  const logs = await LogStore.open({
    fileSystem,
    keyValue: directory.keyValue,
    clock,
    timers,
    logger,
    directory: directory.path,
    walFileBytes: WAL_FILE_BYTES,
    walBypassBytes: 0,
    onFatal: (error) => failure.reject(error),
  });
  const close = async (): Promise<void> => {
    try {
      await logs.close();
    } finally {
      await directory.close();
    }
  };
  return { directory, fileSystem, clock, logs, failure: failure.promise, close };
}
