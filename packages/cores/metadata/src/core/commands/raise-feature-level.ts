import { accept, refuse, shape, type Shaped } from "@stratalog/base";
import { LEVEL } from "../feature-level.ts";
import { uuidShape } from "../fields.ts";
import type { MetadataImage } from "../image.ts";
import type { MetadataRecord } from "../records.ts";
import type { CommandResult } from "./command-result.ts";
import { defaultReplicationFactor } from "./create-topic.ts";

/** Allows every broker to store and send what a feature level adds. */
export const raiseFeatureLevelShape = shape.object({
  level: shape.integer(1),
  /** The brokers that support this level, each by its incarnation: the id of its current start. */
  ready: shape.list(uuidShape),
});
export type RaiseFeatureLevel = Shaped<typeof raiseFeatureLevelShape>;

/**
 * Raises the level by one. The command is refused when a registered incarnation is missing from
 * `ready`: that broker may have restarted with an older release since the list was made. Repeating
 * it changes nothing.
 */
export function handleRaiseFeatureLevel(
  image: MetadataImage,
  { level, ready }: RaiseFeatureLevel,
): CommandResult<{ readonly featureLevel: number }> {
  const { featureLevel } = image;
  if (level <= featureLevel) return accept([], { featureLevel });
  if (level > featureLevel + 1) {
    const message = `the feature level goes from ${featureLevel} to ${featureLevel + 1} first`;
    return refuse("INVALID_REQUEST", message);
  }
  const isReady = new Set(ready);
  for (const { brokerId, incarnation } of image.brokers.values()) {
    if (isReady.has(incarnation)) continue;
    const message = `broker ${brokerId} has not reported that it runs at feature level ${level}`;
    return refuse("UNSUPPORTED_VERSION", message);
  }
  const migration = level === LEVEL.replicaChanges ? markGrowingTopics(image) : [];
  return accept([{ type: "feature-level-raised", level }, ...migration], { featureLevel: level });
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
