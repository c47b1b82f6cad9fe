import { accessRecordsOf } from "@stratalog/access";
import { stateFormat } from "@stratalog/base";
import { STORED_LEVEL } from "./feature-level.ts";
import { emptyImage, type MetadataImage, type TopicImage, topicsByName } from "./image.ts";
import { METADATA_RECORD_VERSION, type MetadataRecord, metadataRecordShape } from "./records.ts";
import { replayMetadata } from "./replay.ts";
import { brokersOf, foundersOf } from "./replica-set.ts";
import { scheduleRecordsOf } from "./schedules/schedule-records.ts";
import { SETTING_OWNERS } from "./stored-settings.ts";

/** The records that create this image from the empty one, in a fixed order. */
export function recordsOf(image: MetadataImage): readonly MetadataRecord[] {
  const records: MetadataRecord[] = [];
  const { featureLevel: level } = image;
  // First, so that a build that is too old stops at a record that shows the reason.
  if (level > STORED_LEVEL.first) records.push({ type: "feature-level-raised", level });
  if (image.clusterId !== undefined) {
    const { clusterId, controller: set, formedAtLevel } = image;
    records.push({
      type: "cluster-formed",
      clusterId,
      voters: brokersOf(foundersOf(set)),
      ...(formedAtLevel !== undefined && { formedAtLevel }),
    });
    if (set.revision !== undefined) {
      records.push({ type: "replicas-changed", address: { type: "controller" }, set });
    }
  }
  for (const broker of [...image.brokers.values()].toSorted((a, b) => a.brokerId - b.brokerId)) {
    records.push({ type: "broker-registered", ...broker });
  }
  for (const state of image.brokerStates.values()) {
    records.push({ type: "broker-state-changed", ...state });
  }
  // These come first, because each needs its name for a moment.
  const deletedTopics = [...image.deletedTopics.values()];
  for (const { deletion, ...topic } of deletedTopics.toSorted(byTopicId)) {
    const { topicId } = topic;
    records.push(...topicRecordsOf(topic), { type: "topic-soft-deleted", topicId, ...deletion });
  }
  for (const topic of topicsByName(image)) records.push(...topicRecordsOf(topic));
  for (const owner of SETTING_OWNERS) {
    const owned = [...image.settings[owner].entries()].toSorted(([a], [b]) => (a < b ? -1 : 1));
    for (const [name, settings] of owned) {
      records.push({ type: "settings-changed", owner, name, settings });
    }
  }
  for (const record of accessRecordsOf(image.access)) {
    records.push({ type: "access-changed", record });
  }
  const { archive, nextGroup, nextEpoch, nextProducerId } = image;
  if (archive !== undefined) records.push({ type: "archive-changed", archive });
  const deletions = [...image.deletedArchives.values()];
  for (const deleted of deletions.toSorted(byTopicId)) {
    records.push({ type: "deleted-archive-noted", deleted });
  }
  records.push({ type: "counters-raised", nextGroup, nextEpoch, nextProducerId });
  return records;
}

function byTopicId(a: { readonly topicId: string }, b: { readonly topicId: string }): number {
  return a.topicId < b.topicId ? -1 : 1;
}

function* topicRecordsOf(image: TopicImage): Iterable<MetadataRecord> {
  const {
    archiveGeneration,
    firstArchiveGeneration: first,
    keyIndexBuild: build,
    ...withQueues
  } = image;
  const { queues = [], nextQueueNumber: nextNumber, schedules: _, ...topic } = withQueues;
  const { topicId } = topic;
  yield { type: "topic-created", ...topic };
  if (nextNumber !== undefined) yield { type: "queues-changed", topicId, queues, nextNumber };
  yield* scheduleRecordsOf(image);
  if (build !== undefined) yield { type: "key-index-build-changed", topicId, build };
  if (first !== undefined) yield { type: "topic-archive-lost", topicId, turn: first };
  if (archiveGeneration !== undefined) {
    yield { type: "topic-archive-ended", topicId, turn: archiveGeneration };
  }
}

/** The stored forms of metadata records and images. */
export const metadataFormat = stateFormat({
  version: METADATA_RECORD_VERSION,
  recordShape: metadataRecordShape,
  initialState: emptyImage,
  replay: replayMetadata,
  recordsOf,
});
