import { accept, shape, type Shaped } from "@stratalog/base";
import { STORED_LEVEL } from "../feature-level.ts";
import type { MetadataImage } from "../image.ts";
import { migrationRecord } from "../migration.ts";
import type { MetadataRecord } from "../records.ts";
import { resultsTopicOf } from "../results-topic.ts";
import { erasureMsOf } from "../topic-config.ts";
import type { CommandResult } from "./command-result.ts";
import { defaultReplicationFactor } from "./create-topic.ts";
import { erasureOfResults } from "./results-topics.ts";

/** Takes a cluster with older data to the lowest level of the controller's build. */
export const migrateShape = shape.object({
  level: shape.integer(1),
  /** The time by the brokers' wall clocks. */
  nowMs: shape.integer(),
});
type Migrate = Shaped<typeof migrateShape>;

/**
 * Migrates in one entry, which a crash cannot tear. No broker has to report that it is ready: a
 * majority that supports the level has elected the controller, and refuses every other broker.
 * Repeating the command changes nothing. It is never refused, because no broker registers or serves
 * an operator before it.
 */
export function handleMigrate(
  image: MetadataImage,
  { level, nowMs }: Migrate,
): CommandResult<{ readonly featureLevel: number }> {
  const { featureLevel } = image;
  if (level <= featureLevel) return accept([], { featureLevel });
  const marks = featureLevel < STORED_LEVEL.replicaChanges ? markGrowingTopics(image) : [];
  // The time starts a day's pause of retention. A cluster whose retention does not change needs no
  // pause, and keeps the time of its earlier migration, whose day may not be over.
  const pause = featureLevel < STORED_LEVEL.fullRetention ? [migrationRecord(nowMs)] : [];
  const records = [...marks, ...eraseResults(image), ...pause];
  return accept([{ type: "feature-level-raised", level }, ...records], { featureLevel: level });
}

/** Gives the results of queues the erasure of their jobs' topic, or they would outlive erased jobs. */
function eraseResults(image: MetadataImage): readonly MetadataRecord[] {
  return [...image.topics.values()].flatMap((jobs) => {
    if (erasureMsOf(jobs.config) === undefined) return [];
    const resultsTopics = (jobs.queues ?? []).flatMap(
      (queue) => resultsTopicOf(image, queue) ?? [],
    );
    return resultsTopics.map(({ topicId, config }): MetadataRecord => {
      return {
        type: "topic-config-changed",
        topicId,
        config: { ...config, ...erasureOfResults(jobs) },
      };
    });
  });
}

/**
 * Marks the topics whose replication factor rises from 1 to 3 once there are three brokers. The
 * first release did not store whether a user chose the factor. So a factor of 1 counts as not
 * chosen for internal topics, and for all topics of a cluster with fewer than three brokers.
 */
export function markGrowingTopics(image: MetadataImage): readonly MetadataRecord[] {
  const isSmall = defaultReplicationFactor(image) === 1;
  const topicIds = [...image.topics.values()]
    .filter(
      ({ replicationFactor, kind }) => replicationFactor === 1 && (isSmall || kind !== "clients"),
    )
    .map(({ topicId }) => topicId);
  if (topicIds.length === 0) return [];
  return [
    { type: "replication-factor-changed", topicIds, replicationFactor: 1, growsWithCluster: true },
  ];
}
