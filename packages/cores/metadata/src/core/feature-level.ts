import { BASE_LEVEL, type BrokerId, type FeatureLevels } from "@stratalog/base";

export { BASE_LEVEL };

/** The levels below the base that the migration and the readers of stored data compare with. */
export const STORED_LEVEL = {
  /** The level of metadata and directories that name none. */
  first: 1,
  /** From here on the metadata records its level, and which topics gain replicas. */
  replicaChanges: 2,
  /** Below this level, every cluster is open. */
  access: 2,
  /** From here on a recovery advances the numbers of queues. */
  queues: 3,
  /** From here on a recovery advances the revisions of schedules. */
  schedules: 4,
  /** From here on logs and groups hold the numbers of open transactions. */
  transactionNumbers: 5,
  /** A cluster that was formed at this level or a later one relays calls by default. */
  relay: 6,
  /** The last level that changed what the log store writes while it opens. */
  logStore: 6,
  /** From here on retention also deletes the records of a partition's newest segment. */
  fullRetention: 10,
} as const;

/**
 * The release that introduced each feature level, beginning with the base level. The cluster has
 * one level, which only grows, and only when every broker supports the next one. Code that writes
 * something new first compares `image.featureLevel` with a named constant in this file. Code that
 * reads does not: a build reads everything up to its own highest level.
 *
 * A released level is closed, because brokers of that release claim it without knowing anything
 * that is added later. Level 11 is released, so a new feature belongs to level 12.
 */
const RELEASES: readonly string[] = ["0.11.0", "0.12.0"];

/** From here on topics and queues store the earlier values of their settings. */
export const SETTING_HISTORY_LEVEL = 12;

/**
 * From here on every broker keeps tombstones for 30 days by default. So groups and cursors store
 * how far compaction had come when they began, and stop when they have missed a tombstone.
 */
export const TOMBSTONE_CHECK_LEVEL = 12;

/**
 * From here on a topic stores that it has got partitions while it had records, and brokers ask the
 * coordinators whether a group keeps states of it or in it.
 */
export const MOVED_KEYS_LEVEL = 12;

/** The levels at which this build serves clients. It migrates a cluster that is below them. */
export const BUILD_FEATURE_LEVELS: FeatureLevels = {
  min: BASE_LEVEL,
  max: BASE_LEVEL + RELEASES.length - 1,
};

/** The highest level that all brokers which form a cluster support: the cluster begins at it. */
export function foundingLevel(founders: readonly FeatureLevels[]): number {
  return Math.min(...founders.map(({ max }) => max));
}

/** Why a build cannot run at the cluster's level, and which release can; undefined when it can. */
export function refuseBuild(
  broker: BrokerId,
  build: FeatureLevels,
  level: number,
): string | undefined {
  if (build.max < level) {
    return (
      `the cluster is at feature level ${level}, and broker ${broker} runs a release that knows ` +
      `${build.max}: start ${releaseOf(level)} or a later one`
    );
  }
  if (build.min > level) {
    return (
      `the cluster is at feature level ${level}, and broker ${broker} runs a release that needs ` +
      `${build.min}: start ${releaseOf(level + 1)} on all brokers first`
    );
  }
  return undefined;
}

function releaseOf(level: number): string {
  const release = RELEASES[level - BASE_LEVEL];
  return release === undefined ? "the release of the other brokers" : `release ${release}`;
}
