import {
  type BrokerId,
  type ClusterId,
  CodedError,
  type DirectoryId,
  present,
  randomUuid,
  type ReplicaEpoch,
  type ReplicaIdentity,
  SeededRandom,
  type TopicId,
} from "@stratalog/base";
import { type PartitionKey, toPartitionKey } from "@stratalog/groups";
import {
  allGroups,
  brokerStateOf,
  markGrowingTopics,
  type MetadataImage,
  type MetadataRecord,
  type PlacedGroup,
  refuseDirectory,
  STORED_LEVEL,
  replayMetadata,
  restartedSchedules,
  storedTopics,
} from "@stratalog/metadata";
import { crc32c } from "@stratalog/record-batch";
import { type DirectorySurvey, encodeSurveys, type SurveyedOffset } from "./directory-survey.ts";
import { archiveRecords, type ArchiveRemains, SurvivingArchive } from "./surviving-archive.ts";
import { isBehindItself, SurvivingLogs } from "./surviving-logs.ts";
import { newestMetadata, withNewerPartitions } from "./surviving-metadata.ts";

/**
 * How far a recovery advances each counter. The lost brokers may have given out numbers that no
 * survivor has seen. Each jump is far beyond those, and leaves room for hundreds of recoveries.
 */
const JUMP = {
  groups: 10_000_000,
  epochs: 10_000_000,
  producerIds: 10 ** 12,
  terms: 1_000_000,
  queues: 1_000_000,
  scheduleRevisions: 10 ** 9,
};

/** What becomes of one Raft group. */
export interface PlannedGroup extends PlacedGroup, ArchiveRemains {
  /** The only voter from now on, and its term; undefined when the group goes on as it is. */
  readonly restart: { readonly replica: ReplicaIdentity; readonly term: number } | undefined;
}

/** How the surviving directories become a cluster. */
export interface RecoveryPlan {
  readonly formerClusterId: ClusterId;
  readonly clusterId: ClusterId;
  readonly surveys: readonly DirectorySurvey[];
  /** The newest metadata of the former cluster. */
  readonly former: MetadataImage;
  /** The metadata that the cluster begins with, and its index in the controller's new log. */
  readonly image: MetadataImage;
  readonly index: number;
  /** The revision of every restarted group's replica set, and the epoch of new replicas. */
  readonly revision: number;
  /** The controller first. */
  readonly groups: readonly PlannedGroup[];
  /** The ends of the partitions that may have lost records. */
  readonly endOffsets: ReadonlyMap<PartitionKey, number>;
}

/**
 * Plans a recovery from the surveys (descriptions of the surviving data directories) alone, so that
 * every machine comes to the same plan. The cluster's new id is a digest of the surveys. That shuts
 * out every directory that was not recovered by this same plan.
 *
 * Throws CLUSTER_ID_MISMATCH or DIRECTORY_UNUSABLE.
 */
export function planRecovery(given: readonly DirectorySurvey[]): RecoveryPlan {
  const surveys = given.toSorted((a, b) => a.brokerId - b.brokerId);
  const { image: former, index } = newestMetadata(surveys);
  const formerClusterId = checkSurveys(surveys, former);
  const digest = new SeededRandom(crc32c(encodeSurveys(surveys))).fork(formerClusterId);
  const clusterId = randomUuid(digest) as ClusterId;
  // Logs of partitions that were created after the newest surviving metadata.
  const newer = surveys.flatMap(({ logs }) =>
    logs.filter(({ group }) => group >= former.nextGroup),
  );
  const jumped = jumpRecords(former).reduce(replayMetadata, { ...former, clusterId });
  const base = withNewerPartitions(jumped, newer, surveys);
  const revision = base.nextEpoch;
  const logs = new SurvivingLogs(surveys, former);
  const archive = new SurvivingArchive(surveys);
  const found = allGroups(base).map((placed) => ({
    ...placed,
    ...archive.beside(placed, logs.remainsOf(placed)),
  }));
  const endOffsets = new Map<PartitionKey, number>();
  for (const { address, remains, archived } of found) {
    if (address.type !== "partition" || remains.isComplete) continue;
    endOffsets.set(
      keyOfPartition(address),
      remains.best?.nextOffset ?? archived?.state.endOffset ?? 0,
    );
  }
  const survivors = surveys.map(({ brokerId }) => brokerId);
  // No survey has the terms of a log that is gone. Each earlier recovery has raised them by one jump.
  const lostTerm = Math.floor(former.nextEpoch / JUMP.epochs) * JUMP.terms;
  const groups = found.map((each) => ({
    ...each,
    restart: restartOf(each, { survivors, revision, endOffsets, lostTerm }),
  }));
  const restarts = groups.flatMap(({ address, restart }): MetadataRecord[] => {
    if (restart === undefined) return [];
    const replicas = [restart.replica];
    return [{ type: "replicas-changed", address, set: { replicas, founders: replicas, revision } }];
  });
  const image = [
    ...brokerRecords(base, surveys),
    ...queueRecords(base),
    ...scheduleRecords(base),
    ...archiveRecords(base, formerClusterId, surveys),
    ...restarts,
  ].reduce(replayMetadata, base);
  return {
    formerClusterId,
    clusterId,
    surveys,
    former,
    image,
    index: index + 1,
    revision,
    groups,
    endOffsets,
  };
}

/** The key of a partition in `RecoveryPlan.endOffsets`. */
export function keyOfPartition({
  topicId,
  partition,
}: Omit<SurveyedOffset, "offset">): PartitionKey {
  return toPartitionKey(topicId as TopicId, partition);
}

/** Returns the cluster that all directories belong to. */
function checkSurveys(surveys: readonly DirectorySurvey[], image: MetadataImage): ClusterId {
  const first = present(surveys[0], "a survey");
  const foreign = surveys.find(({ clusterId }) => clusterId !== first.clusterId);
  if (foreign !== undefined) {
    throw new CodedError(
      "CLUSTER_ID_MISMATCH",
      `broker ${first.brokerId} belongs to cluster ${first.clusterId} and broker ` +
        `${foreign.brokerId} to ${foreign.clusterId}: name the directories of one cluster`,
    );
  }
  for (const { brokerId, directoryId } of surveys) {
    if (refuseDirectory(image, brokerId, directoryId as DirectoryId) === undefined) continue;
    const message = `the cluster does not use this data directory of broker ${brokerId} any more: leave it out`;
    throw new CodedError("DIRECTORY_UNUSABLE", message);
  }
  return first.clusterId as ClusterId;
}

/** Advances the counters by `JUMP`, and raises the feature level so that replicas can change. */
function jumpRecords(image: MetadataImage): readonly MetadataRecord[] {
  const counters = {
    type: "counters-raised",
    nextGroup: image.nextGroup + JUMP.groups,
    nextEpoch: image.nextEpoch + JUMP.epochs,
    nextProducerId: image.nextProducerId + JUMP.producerIds,
  } as const;
  const level = STORED_LEVEL.replicaChanges;
  if (image.featureLevel >= level) return [counters];
  return [counters, { type: "feature-level-raised", level }, ...markGrowingTopics(image)];
}

/**
 * A partition may remember a queue that the surviving metadata lacks. With its number below the
 * next one it counts as deleted: it holds no records, and no new queue inherits its jobs.
 */
function queueRecords(image: MetadataImage): readonly MetadataRecord[] {
  if (image.featureLevel < STORED_LEVEL.queues) return [];
  return storedTopics(image)
    .filter(({ kind }) => kind === "clients")
    .map(({ topicId, queues = [], nextQueueNumber = 1 }) => {
      return { type: "queues-changed", topicId, queues, nextNumber: nextQueueNumber + JUMP.queues };
    });
}

function scheduleRecords(image: MetadataImage): readonly MetadataRecord[] {
  if (image.featureLevel < STORED_LEVEL.schedules) return [];
  return storedTopics(image)
    .filter(({ kind }) => kind === "clients")
    .flatMap((topic) => [...restartedSchedules(topic, JUMP.scheduleRevisions)]);
}

function restartOf(
  { group, address, remains }: Omit<PlannedGroup, "restart">,
  plan: Pick<RecoveryPlan, "revision" | "endOffsets"> & {
    readonly survivors: readonly BrokerId[];
    readonly lostTerm: number;
  },
): PlannedGroup["restart"] {
  const { survivors, revision, endOffsets } = plan;
  const term = Math.max(remains.term, plan.lostTerm) + JUMP.terms;
  // The controller's log belongs to the former cluster, so the controller always gets a new one.
  const best = address.type === "controller" ? undefined : remains.best;
  if (best === undefined) {
    // The group starts with an empty log. Its number picks the broker, which spreads the load.
    const brokerId = present(survivors[group % survivors.length], "a survivor");
    return { replica: { brokerId, replicaEpoch: revision as ReplicaEpoch }, term };
  }
  // The directory may also have an empty log of the replica that was set aside.
  if (best.setAside !== undefined) {
    return { replica: { ...best.replica, replicaEpoch: revision as ReplicaEpoch }, term };
  }
  // A coordinator must also restart if its consumers have committed offsets of lost records: those
  // offsets can only be set back in the log of a sole voter.
  const mustRewind = best.committed.some(
    (each) => each.offset > (endOffsets.get(keyOfPartition(each)) ?? each.offset),
  );
  return remains.canContinue && !mustRewind ? undefined : { replica: best.replica, term };
}

/**
 * Fences all brokers. Retires the data directories of the lost ones, so that those brokers can come
 * back with empty directories.
 */
function brokerRecords(
  image: MetadataImage,
  surveys: readonly DirectorySurvey[],
): readonly MetadataRecord[] {
  return [...image.brokers.values()].flatMap((broker): MetadataRecord[] => {
    const { brokerId, directoryId } = broker;
    const fenced = { type: "broker-registered", ...broker, isFenced: true } as const;
    const survey = surveys.find((each) => each.brokerId === brokerId);
    if (survey !== undefined) {
      // Peers refuse an outdated directory, such as a backup, by the start number in the broker's
      // registered incarnation. Here it is all that is left, so the incarnation is overwritten with
      // a UUID that has no start number. The directory's id serves as one.
      return [isBehindItself(survey, image) ? { ...fenced, incarnation: directoryId } : fenced];
    }
    const state = brokerStateOf(image, brokerId);
    const retiredDirectories = [...new Set([...state.retiredDirectories, directoryId])];
    const replaced = { ...state, retiredDirectories, firstEpoch: image.nextEpoch, isFull: false };
    return [fenced, { type: "broker-state-changed", ...replaced }];
  });
}
