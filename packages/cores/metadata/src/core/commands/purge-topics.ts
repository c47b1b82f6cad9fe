import { accept, type Done, shape, type Shaped, type TopicId } from "@stratalog/base";
import {
  chooseToFree,
  DELETED_TOPIC_LIMITS,
  deletedSnapshotsOf,
  minorTopics,
  type PurgeReason,
  purgeReasonShape,
  restorableTopics,
  withResults,
} from "../deleted-topics.ts";
import { topicIdShape } from "../fields.ts";
import type { DeletedTopicImage, MetadataImage } from "../image.ts";
import type { MetadataRecord } from "../records.ts";
import { replayMetadata } from "../replay.ts";
import { SCHEDULE_LIMITS } from "../schedules/schedule-image.ts";
import { schedulesOf } from "../schedules/topic-schedules.ts";
import { erasureMsOf } from "../topic-config.ts";
import { partitionTotal, scheduleTotals } from "../topic-totals.ts";
import { noteDeletedArchive } from "./change-archive.ts";
import type { CommandResult } from "./command-result.ts";
import { PARTITIONS_MAX } from "./create-topic.ts";

/** Makes deletions final. The time spares a topic that was restored and deleted again meanwhile. */
export const purgeTopicsShape = shape.object({
  deletions: shape.list(shape.object({ topicId: topicIdShape, deletedMs: shape.integer() })),
  reason: purgeReasonShape,
});
type PurgeTopics = Shaped<typeof purgeTopicsShape>;

/** A command becomes one entry of the controller's log, so its size has a limit. */
const TOPICS_MAX = 500;

/** A limit of the cluster that deleted topics count towards. */
interface SharedLimit {
  readonly max: number;
  totalOf(topics: MetadataImage["topics"]): number;
  amountOf(topic: DeletedTopicImage, image: MetadataImage): number;
}

const SHARED_LIMITS: readonly SharedLimit[] = [
  { max: PARTITIONS_MAX, totalOf: partitionTotal, amountOf: partitionCountOf },
  {
    max: SCHEDULE_LIMITS.perCluster,
    totalOf: (topics) => scheduleTotals(topics).count,
    amountOf: (topic) => schedulesOf(topic).byKey.size,
  },
  {
    max: SCHEDULE_LIMITS.clusterJobBytes,
    totalOf: (topics) => scheduleTotals(topics).jobBytes,
    amountOf: (topic) => schedulesOf(topic).totals.jobBytes,
  },
];

const GROWING: ReadonlySet<MetadataRecord["type"]> = new Set([
  "topic-created",
  "partitions-added",
  "schedule-set",
]);

/** The command that purges these topics, or the first of very many. */
export function purgeCommand(
  topics: readonly DeletedTopicImage[],
  reason: PurgeReason,
): PurgeTopics & { readonly type: "purge-topics" } {
  const deletions = topics
    .slice(0, TOPICS_MAX)
    .map(({ topicId, deletion: { deletedMs } }) => ({ topicId, deletedMs }));
  return { type: "purge-topics", deletions, reason };
}

/** Skips the topics that are purged or restored already. */
export function handlePurgeTopics(
  image: MetadataImage,
  { deletions, reason }: PurgeTopics,
): CommandResult<Done> {
  const topics = deletions.flatMap(({ topicId, deletedMs }) => {
    const topic = image.deletedTopics.get(topicId);
    return topic?.deletion.deletedMs === deletedMs ? topic : [];
  });
  const records = [...new Set(topics)].flatMap((topic) => purgeRecords(image, topic, reason));
  return accept(records, {});
}

/** The records that remove a deleted topic, with its queues' results. */
export function purgeRecords(
  image: MetadataImage,
  topic: DeletedTopicImage,
  reason: PurgeReason,
): readonly MetadataRecord[] {
  return withResults(image, topic).flatMap((each): readonly MetadataRecord[] => [
    { type: "topic-purged", topicId: each.topicId, name: each.name, reason },
    ...noteDeletedArchive(each, topic.deletion.erasureDueMs),
  ]);
}

/** The image with all its deletions made final. */
export function withoutDeletedTopics(image: MetadataImage): MetadataImage {
  return restorableTopics(image)
    .flatMap((topic) => purgeRecords(image, topic, "requested"))
    .reduce(replayMetadata, image);
}

/**
 * Adds the purges of deleted snapshot topics whose event topic has erasure after a command.
 * Erasures do not reach a deleted topic, so a restore would bring back erased entities' states.
 */
export function withoutErasableSnapshots<Response>(
  before: MetadataImage,
  result: CommandResult<Response>,
): CommandResult<Response> {
  if (!result.ok || before.deletedTopics.size === 0) return result;
  const ids = result.records.flatMap((record) =>
    record.type === "topic-created" ||
    record.type === "topic-config-changed" ||
    record.type === "topic-undeleted"
      ? record.topicId
      : [],
  );
  if (ids.length === 0) return result;
  const image = result.records.reduce(replayMetadata, before);
  const purges = [...new Set(ids)]
    .flatMap((id) => image.topics.get(id) ?? [])
    .filter(({ config }) => erasureMsOf(config) !== undefined)
    .flatMap(({ name }) => deletedSnapshotsOf(image, name))
    .flatMap((topic) => purgeRecords(image, topic, "snapshots"));
  return { ...result, records: [...result.records, ...purges] };
}

/**
 * Adds the purges that keep a command's result within the cluster's limits. The handlers check the
 * limits without deleted topics, so these never cause a refusal, and a restore always fits.
 */
export function withRoom<Response>(
  before: MetadataImage,
  result: CommandResult<Response>,
): CommandResult<Response> {
  if (!result.ok || before.deletedTopics.size === 0) return result;
  const deleted = result.records.find((record) => record.type === "topic-soft-deleted");
  if (deleted === undefined && !result.records.some(({ type }) => GROWING.has(type))) return result;
  const records = [...result.records];
  let image = records.reduce(replayMetadata, before);
  const purge = (topics: readonly DeletedTopicImage[], reason: PurgeReason): void => {
    const added = topics.flatMap((topic) => purgeRecords(image, topic, reason));
    records.push(...added);
    image = added.reduce(replayMetadata, image);
  };
  if (deleted !== undefined) purge(surplusMinorTopics(image, deleted.topicId), "minor");
  for (const limit of SHARED_LIMITS) {
    const excess = limit.totalOf(image.topics) + limit.totalOf(image.deletedTopics) - limit.max;
    if (excess <= 0) continue;
    const amountOf = (topic: DeletedTopicImage): number => limit.amountOf(topic, image);
    purge(chooseToFree(restorableTopics(image), excess, amountOf), "limit");
  }
  return { ...result, records };
}

/** The latest deletion is spared, because it is the one that is most likely to be undone. */
function surplusMinorTopics(image: MetadataImage, latest: TopicId): readonly DeletedTopicImage[] {
  const topics = minorTopics(image).filter(({ topicId }) => topicId !== latest);
  const amountOf = (topic: DeletedTopicImage): number => partitionCountOf(topic, image);
  const total = topics.reduce((sum, topic) => sum + amountOf(topic), 0);
  return chooseToFree(topics, total - DELETED_TOPIC_LIMITS.minorPartitions, amountOf);
}

function partitionCountOf(topic: DeletedTopicImage, image: MetadataImage): number {
  return withResults(image, topic).reduce((sum, { partitions }) => sum + partitions.length, 0);
}
