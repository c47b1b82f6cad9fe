import { randomUuid, type Refusal, type TopicId } from "@stratalog/base";
import { isArchived, withoutDefaultBackup } from "../archive-topic-config.ts";
import { stayingBrokers } from "../broker-state.ts";
import type { MetadataImage, TopicImage } from "../image.ts";
import type { QueueImage } from "../queue-image.ts";
import type { MetadataRecord } from "../records.ts";
import { replayMetadata } from "../replay.ts";
import { resultsTopicName, resultsTopicOf } from "../results-topic.ts";
import { erasureMsOf, TOPIC_CONFIG, type TopicConfigOverrides } from "../topic-config.ts";
import { changeTopicArchive, noteDeletedArchive } from "./change-archive.ts";
import type { CommandResult, ControllerContext } from "./command-result.ts";
import { handleCreateTopic } from "./create-topic.ts";

const MIB = 1024 * 1024;
/** Only whole segments are deleted, so each covers this share of the time that results are kept. */
const SEGMENT_SHARE = 0.25;
const SEGMENT_MS_MIN = 60_000;

/**
 * Adds the records that keep the results topics in step with their queues. They commit together
 * with the command, so a queue has `keepResultsMs` exactly as long as it has such a topic.
 */
export function withResultsTopics<Response>(
  before: MetadataImage,
  result: CommandResult<Response>,
  context: ControllerContext,
): CommandResult<Response> {
  if (!result.ok) return result;
  const topicIds = new Set(result.records.flatMap(changedTopicsOf));
  if (topicIds.size === 0) return result;
  const records = [...result.records];
  let image = records.reduce(replayMetadata, before);
  for (const id of topicIds) {
    const topic = image.topics.get(id);
    const keeping = topic?.queues?.filter(({ keepResultsMs }) => keepResultsMs !== undefined) ?? [];
    const dueMs = image.deletedArchives.get(id)?.erasureDueMs;
    for (const queue of before.topics.get(id)?.queues ?? []) {
      const old = resultsTopicOf(before, queue);
      if (old === undefined || keeping.some(({ number }) => number === queue.number)) continue;
      records.push(
        { type: "topic-deleted", topicId: old.topicId },
        ...noteDeletedArchive(old, dueMs),
      );
    }
    if (topic === undefined) continue;
    for (const queue of keeping) {
      const added = follow(image, topic, queue, context);
      if ("code" in added) return added;
      records.push(...added);
      image = added.reduce(replayMetadata, image);
    }
  }
  return { ...result, records };
}

function changedTopicsOf(record: MetadataRecord): readonly TopicId[] {
  const { type } = record;
  if (type === "replication-factor-changed") return record.topicIds;
  const isChange =
    type === "queues-changed" || type === "topic-config-changed" || type === "topic-deleted";
  return isChange ? [record.topicId] : [];
}

/** Creates or changes a results topic, which is replicated, backed up and erased like the jobs' topic. */
function follow(
  image: MetadataImage,
  jobs: TopicImage,
  queue: QueueImage,
  context: ControllerContext,
): readonly MetadataRecord[] | Refusal {
  const { replicationFactor, growsWithCluster = false } = jobs;
  const results = resultsTopicOf(image, queue);
  const config = { ...configOf(jobs, queue), ...erasureOfResults(jobs) };
  if (results === undefined) {
    const topicId = randomUuid(context.random) as TopicId;
    const possible = Math.min(replicationFactor, stayingBrokers(image).length);
    const factor = !growsWithCluster && { replicationFactor: possible };
    const wanted = { topicId, name: resultsTopicName(queue), config, ...factor };
    const created = handleCreateTopic(image, wanted, context, { isOwn: true });
    return created.ok ? created.records : created;
  }
  const { topicId } = results;
  // The jobs' topic may turn a default backup off without this consent.
  const consent = { "remote.log.delete.on.disable": "true" };
  const archive = changeTopicArchive(image, results, { ...config, ...consent });
  if ("code" in archive) return archive;
  const records = [...archive];
  if (JSON.stringify(config) !== JSON.stringify(results.config)) {
    records.push({ type: "topic-config-changed", topicId, config });
  }
  if (replicationFactor !== results.replicationFactor) {
    const change = { topicIds: [topicId], replicationFactor, growsWithCluster };
    records.push({ type: "replication-factor-changed", ...change });
  }
  return records;
}

function configOf(jobs: TopicImage, { keepResultsMs = 0 }: QueueImage): TopicConfigOverrides {
  const own = Object.entries(withoutDefaultBackup(jobs.config));
  const ofArchive = own.filter(([name]) => name.startsWith("remote."));
  return {
    "index.keys": "true",
    "retention.ms": String(keepResultsMs),
    // A broker's default would otherwise delete results before their time.
    "retention.bytes": "-1",
    "segment.ms": String(Math.max(SEGMENT_MS_MIN, Math.ceil(keepResultsMs * SEGMENT_SHARE))),
    "max.message.bytes": String(2 * MIB),
    "remote.storage.enable": String(isArchived(jobs.config)),
    ...Object.fromEntries(ofArchive),
  };
}

/** The results get their marks after the pass of the jobs' topic, which uses half of the deadline. */
export function erasureOfResults(jobs: TopicImage): TopicConfigOverrides {
  const withinMs = erasureMsOf(jobs.config);
  if (withinMs === undefined) return {};
  const halfMs = Math.max(TOPIC_CONFIG["erasure.ms"].min, Math.floor(withinMs / 2));
  return { "erasure.ms": String(halfMs) };
}
