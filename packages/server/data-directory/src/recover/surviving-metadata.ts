import {
  CONTROLLER_GROUP,
  groupNumber,
  type PartitionNumber,
  present,
  type TopicId,
} from "@stratalog/base";
import type { IndexedImage } from "@stratalog/controller";
import {
  emptyImage,
  handleDeleteTopic,
  type MetadataImage,
  type PartitionImage,
  replayMetadata,
  storedTopic,
} from "@stratalog/metadata";
import type { DirectorySurvey, LogSurvey } from "./directory-survey.ts";
import { compareLogs } from "./surviving-logs.ts";

/**
 * The newest metadata among the surveys (descriptions of the surviving data directories).
 *
 * The last entries of a controller voter's log may have been acknowledged although no survivor
 * knows them to be committed, so they count. The exception is a log whose counters are behind the
 * committed metadata: a deposed leader wrote its last entries.
 */
export function newestMetadata(surveys: readonly DirectorySurvey[]): IndexedImage {
  const [newest] = surveys.map((each) => each.committed).toSorted((a, b) => b.index - a.index);
  const committed = imageOf(present(newest, "a survey"));
  const [voter] = surveys
    .flatMap(({ logged, logs }) => {
      const content = logs.find(({ group }) => group === CONTROLLER_GROUP)?.content;
      return logged === undefined || content === undefined ? [] : [{ ...content, logged }];
    })
    .toSorted(compareLogs);
  if (voter === undefined || voter.logged.index <= committed.index) return committed;
  const logged = imageOf(voter.logged);
  const counters = ["nextGroup", "nextEpoch", "nextProducerId"] as const;
  return counters.every((name) => logged.image[name] >= committed.image[name]) ? logged : committed;
}

/** The feature level of the surviving directory that is furthest behind. */
export function lowestFeatureLevel(surveys: readonly DirectorySurvey[]): number {
  return Math.min(
    ...surveys.map(({ committed, logged = committed }) => imageOf(logged).image.featureLevel),
  );
}

function imageOf({ index, records }: DirectorySurvey["committed"]): IndexedImage {
  return { index, image: records.reduce(replayMetadata, emptyImage()) };
}

/**
 * Adds partitions that have a surviving log but are missing from the metadata. Their replica lists
 * stay empty. A topic that is known only from its logs has lost its settings, so it gets unlimited
 * retention.
 */
export function withNewerPartitions(
  image: MetadataImage,
  newer: readonly LogSurvey[],
  surveys: readonly DirectorySurvey[],
): MetadataImage {
  // Coordinator logs are skipped. Consumer groups are mapped to them by their topic's partition
  // count, which the surviving logs do not reveal.
  const logs = newer
    .filter(({ kind }) => kind === "partition")
    .toSorted((a, b) => a.group - b.group);
  const byTopic = Map.groupBy(logs, ({ topicId }) => topicId);
  return [...byTopic.values()].reduce((before, own) => withTopicOf(before, own, surveys), image);
}

function withTopicOf(
  image: MetadataImage,
  logs: readonly LogSurvey[],
  surveys: readonly DirectorySurvey[],
): MetadataImage {
  const topicId = present(logs[0]?.topicId, "a log's topic") as TopicId;
  const name = present(logs[0]?.topic, "a log's topic");
  const groups = new Map(logs.map(({ partition = 0, group }) => [partition, group]));
  const knownCount = storedTopic(image, topicId)?.partitions.length ?? 0;
  const partitions: PartitionImage[] = [];
  const last = Math.max(...groups.keys());
  for (let partition = knownCount; partition <= last; partition++) {
    // A partition without a surviving log gets an unused group number.
    const group = groups.get(partition) ?? groupNumber(image.nextGroup + partition);
    partitions.push({ partition: partition as PartitionNumber, group, replicas: [] });
  }
  if (knownCount > 0)
    return replayMetadata(image, { type: "partitions-added", topicId, partitions });
  return replayMetadata(withoutOlderTopic(image, name, surveys), {
    type: "topic-created",
    topicId,
    name,
    kind: "clients",
    replicationFactor: 1,
    growsWithCluster: true,
    config: { "retention.ms": "-1", "retention.bytes": "-1" },
    partitions,
  });
}

/**
 * An older topic must have been deleted before another got its name. It can be restored if a log of
 * it is left. All machines must come to the same plan, so its day begins when the last survivor
 * stopped, and not at the present time. Downtime does not count towards that day.
 */
function withoutOlderTopic(
  image: MetadataImage,
  name: string,
  surveys: readonly DirectorySurvey[],
): MetadataImage {
  const topicId = image.topicIds.get(name);
  if (topicId === undefined) return image;
  const isLeft = surveys.some(({ logs }) => logs.some((log) => log.topicId === topicId));
  const nowMs = Math.max(0, ...surveys.map(({ lastWallMs = 0 }) => lastWallMs));
  const deletion = handleDeleteTopic(image, { name, isFinal: !isLeft }, { nowMs });
  // A client cannot delete the results of a queue.
  const records = deletion.ok ? deletion.records : [{ type: "topic-deleted", topicId } as const];
  return records.reduce(replayMetadata, image);
}
