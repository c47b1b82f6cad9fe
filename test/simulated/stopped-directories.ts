import { type KeyValueStore, silentLogger } from "@stratalog/base";
import { ManualTime, settle } from "@stratalog/base/testing";
import { recoverCluster } from "@stratalog/broker";
import { BUILD_FEATURE_LEVELS } from "@stratalog/metadata";
import type { ChangingCluster } from "../kit/simulation/changing-cluster.ts";
import { DATA_DIRECTORY } from "../kit/simulation/simulated-machine.ts";

/** The directory of a stopped broker. `beforeSync` is called before each sync of files or keys. */
export function directoryOf(
  cluster: ChangingCluster,
  id: number,
  beforeSync = (): Promise<void> => Promise.resolve(),
) {
  const { fileSystem, keyValue } = cluster.diskOf(id);
  fileSystem.observer = ({ operation }) => (/sync/i.test(operation) ? beforeSync() : undefined);
  const store: KeyValueStore = {
    get: (key) => keyValue.get(key),
    entries: (range) => keyValue.entries(range),
    purge: (range) => keyValue.purge(range),
    write: (...write) => beforeSync().then(() => keyValue.write(...write)),
    close: () => Promise.resolve(),
  };
  const clock = new ManualTime();
  const environment = {
    fileSystem,
    openKeyValueStore: () => Promise.resolve(store),
    clock,
    timers: clock,
    random: cluster.random,
    logger: silentLogger,
    featureLevels: BUILD_FEATURE_LEVELS,
  };
  return { environment, path: DATA_DIRECTORY };
}

/** An `onProgress` that lets a directory's time pass while a take-over waits for a sign of life. */
export function skipWaitsOf({ environment }: ReturnType<typeof directoryOf>) {
  return ({ unit }: { readonly unit: string }): void => {
    if (unit === "milliseconds") void settle().then(() => environment.clock.advance(1_000));
  };
}

/** Recovers a cluster from the directories of some stopped brokers. */
export function recover(cluster: ChangingCluster, ids: readonly number[], isDryRun = false) {
  return recoverCluster({
    directories: ids.map((id) => directoryOf(cluster, id)),
    surveys: [],
    isDryRun,
  });
}
