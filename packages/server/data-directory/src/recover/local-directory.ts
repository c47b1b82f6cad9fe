import { resolve } from "node:path";
import { machineRandom, machineTime, silentLogger } from "@stratalog/base";
import { LevelKeyValueStore } from "@stratalog/level-store";
import { NodeFileSystem } from "@stratalog/log-store";
import { BUILD_FEATURE_LEVELS } from "@stratalog/metadata";
import type { LocalDirectory } from "./recover-cluster.ts";

/** A data directory on this machine's disk, for a recovery. */
export function localDirectory(path: string): LocalDirectory {
  return {
    path: resolve(path),
    environment: {
      ...machineTime,
      random: machineRandom,
      fileSystem: new NodeFileSystem(),
      logger: silentLogger,
      featureLevels: BUILD_FEATURE_LEVELS,
      openKeyValueStore: (directory) => LevelKeyValueStore.open(directory),
    },
  };
}
