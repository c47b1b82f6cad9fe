import { BASE_LEVEL, type KeyValueStore, messageOf } from "@stratalog/base";
import { CONTROLLER_PREFIX, loadImage, STORED_METADATA_PREFIX } from "@stratalog/controller";
import { BrokerDirectory } from "@stratalog/data-directory";
import { NodeFileSystem, readLogStarts } from "@stratalog/log-store";
import {
  BUILD_FEATURE_LEVELS,
  hasCleanupPolicy,
  hasLostEvents,
  isProtected,
  type MetadataImage,
  STORED_LEVEL,
  topicsByName,
  wantsKeyIndex,
} from "@stratalog/metadata";
import { StateSnapshotStore } from "@stratalog/state-machine";
import { readAdministrator } from "../access/read-administrator.ts";
import { StartCheck } from "../access/start-check.ts";
import type { BrokerConfig } from "../config/broker-config.ts";
import type { Environment } from "../environment.ts";
import { GRACE_NOTICE, topicsWithRetention } from "../lifecycle/retention-grace.ts";
import { withStoreCopy } from "./inspect-data-directory.ts";

type Files = Pick<Environment, "readTextFile">;

/**
 * Rejects with INVALID_CONFIG if the broker would refuse to start with its data directory, and
 * otherwise returns warnings about what the start changes. The directory stays unchanged, and its
 * broker may be running.
 */
export async function checkDirectory(
  files: Files,
  config: BrokerConfig,
): Promise<readonly string[]> {
  const start = new StartCheck(files, config, await readAdministrator(files, config));
  const undecided = start.openText(
    `${config.dataDir} does not tell the cluster's access mode. If the cluster is new or open, ` +
      "the broker will exit: there is no access control",
  );
  const meta = await metaOf(config);
  if (meta === undefined) return start.checkStored(undefined) ? [] : [undecided];
  const stored = await withStoreCopy(config.dataDir, "unlocked", readStore).catch(
    (error: unknown) => messageOf(error),
  );
  // A directory that cannot be read says nothing about the settings. The start reports it.
  if (meta === "unreadable" || typeof stored === "string") {
    const why = typeof stored === "string" ? `: ${stored}` : "";
    return [
      ...(meta === "unreadable" ? [] : migrationTexts(meta.featureLevel, config)),
      `the metadata in ${config.dataDir} cannot be read, and was not checked${why}`,
    ];
  }
  const { image, logStarts } = stored;
  // A recovery or a restore marks a directory with the base level before its metadata migrates.
  const level = image.clusterId === undefined ? meta.featureLevel : image.featureLevel;
  const warnings = migrationTexts(level, config);
  if (!start.checkStored({ ...meta, image })) warnings.push(undecided);
  if (level < STORED_LEVEL.fullRetention) warnings.push(retentionText(image, config));
  if (level < BASE_LEVEL) {
    warnings.push(...eventStoreTexts(image, config), ...lostEventTexts(image, logStarts));
  }
  return warnings;
}

/**
 * Rejects as `checkDirectory` does, if the directory is from an earlier release. The broker checks
 * again, but only after opening its key-value store, which rewrites files.
 */
export async function checkUpgrade(files: Files, config: BrokerConfig): Promise<void> {
  const meta = await metaOf(config);
  if (typeof meta !== "object" || meta.featureLevel >= BUILD_FEATURE_LEVELS.max) return;
  const start = new StartCheck(files, config, await readAdministrator(files, config));
  if (start.dependsOnMode) await checkDirectory(files, config);
}

function metaOf({ dataDir }: BrokerConfig) {
  return BrokerDirectory.metaAt(new NodeFileSystem(), dataDir).catch(() => "unreadable" as const);
}

function migrationTexts(level: number, { dataDir }: BrokerConfig): string[] {
  if (level >= BASE_LEVEL) return [];
  return [
    `${dataDir} is below feature level ${BASE_LEVEL}. To upgrade broker by broker, run 0.11.0 on ` +
      "all brokers and `strata cluster upgrade finish` first. Otherwise stop all brokers and " +
      "start this release on each: the cluster then migrates, and cannot go back",
    ...(level < STORED_LEVEL.fullRetention ? [GRACE_NOTICE] : []),
  ];
}

function retentionText(image: MetadataImage, { topicDefaults }: BrokerConfig): string {
  if (image.clusterId === undefined) {
    return "the topics that have a retention cannot be listed: the directory has no copy of the metadata";
  }
  const names = topicsWithRetention(image, topicDefaults);
  if (names.length === 0) return "no topic in this directory's metadata has a retention";
  return `these topics have a retention: ${names.join(", ")}`;
}

/**
 * Names the topics with a key index to which earlier releases applied the broker's retention.
 * A protected one has stored that retention as its own, so it goes on losing events.
 */
function eventStoreTexts(image: MetadataImage, { topicDefaults }: BrokerConfig): readonly string[] {
  const defaults = [
    ["retention.ms", topicDefaults.retentionMs],
    ["retention.bytes", topicDefaults.retentionBytes],
  ] as const;
  const stores = [...image.topics.values()].filter(
    ({ config }) => wantsKeyIndex(config) && hasCleanupPolicy(config, "delete"),
  );
  return defaults.flatMap(([setting, value]) => {
    if (value < 0) return [];
    const growing = stores.filter(({ config }) => config[setting] === undefined);
    const losing = stores.filter(
      ({ config }) => isProtected(config) && config[setting] === String(value),
    );
    const texts: string[] = [];
    if (growing.length > 0) {
      texts.push(
        `these event stores no longer inherit the broker's ${setting}, and will grow: ` +
          `${namesOf(growing)}. If their events should expire, run ` +
          `\`strata topic alter TOPIC --set ${setting}=${value} --yes\``,
      );
    }
    if (losing.length > 0) {
      texts.push(
        `these protected event stores have the broker's ${setting} as their own, and still lose ` +
          `old events: ${namesOf(losing)}. To keep them, run ` +
          `\`strata topic alter TOPIC --set ${setting}=-1\``,
      );
    }
    return texts;
  });
}

/**
 * Names the event stores that are served now and refused after the migration. Only the partitions
 * that have a replica in this directory can be judged.
 */
function lostEventTexts(
  image: MetadataImage,
  logStarts: ReadonlyMap<number, number>,
): readonly string[] {
  return topicsByName(image)
    .filter(({ config, partitions }) =>
      partitions.some(({ group, partition }) =>
        hasLostEvents(config, { partition, startOffset: logStarts.get(group) ?? 0 }),
      ),
    )
    .map(
      ({ name }) =>
        `topic ${name} has a key index and has lost its first records, so its entities may lack ` +
        "events. After the migration it refuses reads by key and conditional appends. If its " +
        "events should expire, give it its own retention.ms first. Otherwise run " +
        `\`strata stream accept-loss ${name}\` right after the migration`,
    );
}

function namesOf(topics: readonly { readonly name: string }[]): string {
  return topics
    .map(({ name }) => name)
    .toSorted()
    .join(", ");
}

async function readStore(store: KeyValueStore) {
  const image = await newestImage(store);
  const isOlder = image.featureLevel < BASE_LEVEL;
  return { image, logStarts: isOlder ? await readLogStarts(store) : new Map<number, number>() };
}

/** At the first level only voters have the metadata, in the controller's snapshot. */
async function newestImage(store: KeyValueStore): Promise<MetadataImage> {
  const stored = await loadImage(new StateSnapshotStore(store, STORED_METADATA_PREFIX));
  const ofVoter = await loadImage(new StateSnapshotStore(store, CONTROLLER_PREFIX));
  return (ofVoter.index > stored.index ? ofVoter : stored).image;
}
