import { BASE_LEVEL, type BrokerId, type FeatureLevels } from "@stratalog/base";

export { BASE_LEVEL };

/**
 * The feature levels. The cluster has one level, which only grows, and only when every broker
 * supports the next one. Code that writes something new first checks `image.featureLevel >=
 * LEVEL.name`. Code that reads does not: a build reads everything up to its own highest level.
 *
 * A released level is closed, because brokers of that release claim it without knowing anything
 * that is added later. Levels 10 and 11 are released, so a new feature belongs to level 12.
 */
export const LEVEL = {
  /** The first offsets of partitions, in the answers that the lag metric is computed from. */
  partitionStarts: 11,
  /** Frames for lost entries, which a repair from the archive writes in place of commands. */
  lostEntries: 11,
  /** A message id under another key is another message, and the index files it under its key. */
  keyedIds: 11,
  /** An erasure deadline that is too short to wait for the deduplication window. */
  erasureInWindow: 11,
  /** The objects in `alive/` in the store. */
  lifeSigns: 11,
  /** An administrator's file also closes an open cluster whose users or quotas have changed. */
  adminFiles: 11,
  /** Erasure marks among the results of a queue. */
  erasedResults: 11,
  /** Commands without the errors of erased jobs, which the audit of 0.10.0 takes for a rollback. */
  erasedErrors: 11,
  /** The topic setting `snapshots.of`. */
  snapshotOwners: 11,
  /** `accepted.start.offsets`, without which an event store that has lost records is refused. */
  acceptedStarts: 11,
  /** What a partition remembers of its records' timestamps, in commands, snapshots and archives. */
  recordTimes: 11,
  /** Topics that are archived by default, and keep all their records on the disks. */
  defaultBackups: 11,
  /** Deleted topics that can be restored, and the times at which topics are created. */
  deletedTopics: 11,
  /** An object in the folder of an archive's base that says how far the base is erased. */
  erasureNotes: 11,
  /** The command that opens a queue with given jobs, for a restore or an import. */
  importedJobs: 11,
  /** A broker stores its witnesses and marks, passes those marks on, and has its start checked. */
  witnessRecords: 11,
  /** The topic id and the expected settings in the commands that change a topic. */
  topicConditions: 11,
} as const;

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

/** The release that introduced each level, beginning with the base level. */
const RELEASES: readonly string[] = ["0.11.0", "0.12.0"];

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
