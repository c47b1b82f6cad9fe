import { BASE_LEVEL, type KeyValueStore, messageOf } from "@stratalog/base";
import { CONTROLLER_PREFIX, loadImage, STORED_METADATA_PREFIX } from "@stratalog/controller";
import { BrokerDirectory } from "@stratalog/data-directory";
import { NodeFileSystem } from "@stratalog/log-store";
import type { MetadataImage } from "@stratalog/metadata";
import { StateSnapshotStore } from "@stratalog/state-machine";
import type { BrokerConfig } from "../config/broker-config.ts";
import { GRACE_NOTICE, topicsWithRetention } from "../lifecycle/retention-grace.ts";
import { withStoreCopy } from "./inspect-data-directory.ts";

/**
 * Warns that the data directory is below the base level, and names the topics that the migration
 * concerns. The directory stays unchanged, and its broker may be running.
 */
export async function checkMigration(config: BrokerConfig): Promise<readonly string[]> {
  // A directory that cannot be read says nothing about the settings. The start reports it.
  const level = await BrokerDirectory.featureLevelAt(new NodeFileSystem(), config.dataDir).catch(
    () => undefined,
  );
  if (level === undefined || level >= BASE_LEVEL) return [];
  return [
    `${config.dataDir} is below feature level ${BASE_LEVEL}. If the brokers run 0.10.0, run ` +
      "`strata cluster upgrade finish` first. Otherwise stop all brokers and start this release " +
      "on each: the cluster then migrates, and cannot go back",
    GRACE_NOTICE,
    await retentionText(config),
  ];
}

async function retentionText({ dataDir, topicDefaults }: BrokerConfig): Promise<string> {
  try {
    const image = await withStoreCopy(dataDir, "unlocked", newestImage);
    if (image.clusterId === undefined) throw new Error("the directory has no copy of the metadata");
    const names = topicsWithRetention(image, topicDefaults);
    if (names.length === 0) return "no topic in this directory's metadata has a retention";
    return `these topics have a retention: ${names.join(", ")}`;
  } catch (error) {
    return `the topics that have a retention cannot be listed: ${messageOf(error)}`;
  }
}

/** At the first level only voters have the metadata, in the controller's snapshot. */
async function newestImage(store: KeyValueStore): Promise<MetadataImage> {
  const stored = await loadImage(new StateSnapshotStore(store, STORED_METADATA_PREFIX));
  const ofVoter = await loadImage(new StateSnapshotStore(store, CONTROLLER_PREFIX));
  return (ofVoter.index > stored.index ? ofVoter : stored).image;
}
