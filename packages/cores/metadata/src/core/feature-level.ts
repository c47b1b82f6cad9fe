import { BASE_LEVEL, type BrokerId, type FeatureLevels } from "@stratalog/base";

export { BASE_LEVEL };

/**
 * The feature levels. The cluster has one level, which only grows, and only when every broker
 * supports the next one. Code that writes something new first checks `image.featureLevel >=
 * LEVEL.name`. Code that reads does not: a build reads everything up to its own highest level.
 *
 * A released level is closed, because brokers of that release claim it without knowing anything
 * that is added later. Level 10 is released, so a new feature belongs to level 11.
 */
export const LEVEL = {
  /** Disk format 1 and wire version 1. */
  firstRelease: 1,
  /** Record batches in snappy and lz4, and groups whose members assign the partitions. */
  kafkaClients: 2,
  /** Replicas and voters that change, and brokers that leave or are replaced. */
  replicaChanges: 2,
  /** Large appends that are written to their segment only. */
  walBypass: 2,
  /** Users, rights and quotas. */
  accessControl: 2,
  /** Names of users as issuers and authorities give them. */
  anyUserName: 3,
  /** Topics that are compacted by key, and their segments. */
  compaction: 2,
  /** Settings of groups, and throttles of brokers. */
  storedSettings: 3,
  /** Rights that remember the ACL which gave them. */
  aclsAsGiven: 3,
  /** The call that asks a leader to hand partitions to their preferred leaders. */
  preferredElections: 3,
  /** The assignor that each member of a group asks for, and a group that changes its assignor. */
  groupPreferences: 3,
  /** Members that move only when they ask. An earlier coordinator would never move them on. */
  pollingSteps: 3,
  /** Committed offsets below 0, which Kafka's clients use as marks. */
  negativeOffsets: 3,
  /** Logs that were set aside, in the surveys of a recovery. */
  setAsideSurveys: 3,
  /** Settings of topics that the second release refused, and so key indexes and message ids. */
  kafkaTopicSettings: 3,
  /** The mark in a segment's checkpoint that all its batches have their largest timestamp. */
  segmentTimes: 3,
  /** Batches of more records than the SDK puts into one. */
  largeBatches: 3,
  /** Topics and partitions whose replicas the client names. */
  placedReplicas: 3,
  /** The machine that a broker is configured with, in its registration. */
  namedMachines: 3,
  /** The id of a removed broker, which may join again with a new data directory. */
  returningBrokers: 3,
  /** Brokers confirm to each other what they have synced, and compare their logs. */
  witnesses: 3,
  /** Reports of replicas that are out of sync or damaged, from each broker to all others. */
  replicaReports: 3,
  /** The lag of followers that are out of sync, in the reports to the controller. */
  followerLags: 3,
  /** Heartbeats that reach the controller through another voter. */
  heartbeatRelay: 3,
  /** Queues: their records in the metadata, and their commands and state in partitions. */
  queues: 3,
  /** Transactions: their coordinators and rights, and their state in partitions and groups. */
  transactions: 3,
  /** The archive: its records in the metadata, and its commands and state in partitions. */
  archive: 3,
  /** The history of a broker's wall clock, in its directory and in reports to the others. */
  clockHistory: 4,
  /** Small unary calls of clients over a stream that stays open. */
  callStreams: 4,
  /** Marks in a partition's queues: when a lock's jobs start, suspects, and released jobs. */
  jobMarks: 4,
  /** Backups of the progress of groups and queues, and the calls that collect them. */
  progressBackups: 4,
  /** An empty object store that replaces a lost one: in the metadata, and in partitions. */
  storeReplacement: 4,
  /** Gaps in the state of a partition's archive, after a restore past lost objects. */
  archiveGaps: 4,
  /** The controller decides where a share group's new queue starts, from the group's settings. */
  shareGroupStart: 4,
  /** A queue's unique keys, its rate and concurrency limits, and the expiry of its dead jobs. */
  queueOptions: 4,
  /** A job's own attempts and backoff, its progress, and the calls that find or abort one job. */
  jobOptions: 4,
  /** Schedules: their records in the metadata, and their last runs in partitions. */
  schedules: 4,
  /** The call by which a coordinator tells a participant that a transaction lists it. */
  announcedTransactions: 4,
  /** Batches with conditions on several keys. */
  conditionLists: 5,
  /** How jobs have ended: in a partition's queues and their backups, and the call that waits. */
  jobOutcomes: 5,
  /** The results of jobs: their topics, and the calls that store and read them. */
  jobResults: 5,
  /** The number of an open transaction, in a partition's log and with a group's pending offsets. */
  transactionNumbers: 5,
  /** The id of the worker in a queue's locks. */
  workerIds: 5,
  /** The call by which a coordinator asks leaders where partitions end, for the lag metric. */
  partitionEnds: 5,
  /** The call by which a leader lets a follower serve the readers in its rack. */
  followerReads: 5,
  /** The use of disks in the reports to the controller, and the mark of a heavy disk. */
  diskUse: 5,
  /** Backups of the brokers' slow clocks, and those clocks in the surveys of a recovery. */
  clockBackups: 6,
  /** Cursors that name their cluster as well as their topic. The SDK checks this level. */
  cursorOrigins: 6,
  /** The call that lists the entities of a topic. The SDK checks this level too. */
  entityListing: 6,
  /** Several batches in one element of a consume stream's push. */
  joinedBatches: 6,
  /** Unary appends whose partition the broker chooses from the key. */
  keyedProduce: 6,
  /** Calls that brokers relay to each other, and the mark of a cluster that does so by default. */
  relay: 6,
  /** The call that fetches a damaged range from another replica, and so the background scrub. */
  rangeRepair: 6,
  /** The files with which a read of one key takes only a piece of a large batch. */
  pieceTables: 6,
  /** The setting `erasure.ms`, erasure marks, and the call that confirms an erasure. */
  erasure: 6,
  /** Whether a replica's damage is all among deleted records, in its answer to a range's fetch. */
  deletedDamage: 7,
  /** Imports into a topic that is created with its key index, and so the restore of one topic. */
  topicRestore: 7,
  /** Objects that outlive their records, and the notes in the store of where a partition began. */
  backupRetention: 7,
  /** The topic setting `deletion.protection`. */
  deletionProtection: 7,
  /** The call that makes leaders upload before a deletion. */
  finalBackups: 8,
  /** The topic setting `restored.from`, and commits of a restore beside the members of a group. */
  restoredTopics: 8,
  /** The topic setting `imported.from`. */
  verifiedCopies: 9,
  /** Segments that close without a further append, and so retention of a log's newest records. */
  closingSegments: 10,
  /** Compressed segments and archive objects, and the setting `segment.compression.delay.ms`. */
  compressedHistory: 10,
  /** The first offsets of partitions, in the answers that the lag metric is computed from. */
  partitionStarts: 11,
  /** Frames for lost entries, which a repair from the archive writes in place of commands. */
  lostEntries: 11,
} as const;

/** The levels below the base that the migration and the readers of stored data compare with. */
export const STORED_LEVEL = {
  /** The level of metadata and directories that name none. */
  first: 1,
  /** From here on the metadata records its level, and which topics gain replicas. */
  replicaChanges: 2,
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
} as const;

/** The release that introduced each level, beginning with the base level. */
const RELEASES: readonly string[] = ["0.10.0", "0.11.0"];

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
