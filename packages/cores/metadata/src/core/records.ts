import { accessRecordShape } from "@stratalog/access";
import { type Shaped, shape } from "@stratalog/base";
import { clusterArchiveShape, deletedArchiveShape } from "./cluster-archive.ts";
import { purgeReasonShape } from "./deleted-topics.ts";
import {
  brokerIdShape,
  clusterIdShape,
  counterShape,
  directoryIdShape,
  endpointFields,
  groupAddressShape,
  listenerFields,
  partitionImageShape,
  partitionShape,
  replicaSetShape,
  textMapShape,
  topicIdShape,
  uuidShape,
} from "./fields.ts";
import { keyIndexBuildShape } from "./key-index-build.ts";
import { queueImageShape } from "./queue-image.ts";
import { scheduleImageShape } from "./schedules/schedule-image.ts";
import { settingHistoryShape } from "./setting-history.ts";
import { SETTING_OWNERS } from "./stored-settings.ts";

/**
 * Records of the controller's log, as shapes (validating schemas). The metadata changes only by
 * replaying them in order, so each describes a decision completely.
 *
 * The meaning of a type or field never changes: a new meaning gets a new type. A new type or field
 * needs a new feature level, so that it is not written until every broker can read it.
 */
export const metadataRecordShape = shape.tagged({
  "cluster-formed": shape.exact({
    clusterId: clusterIdShape,
    /** The initial voters of the controller; absent when the formation did not record them. */
    voters: shape.optional(shape.list(brokerIdShape)),
    /** The feature level that the cluster began at; absent below level 6. */
    formedAtLevel: shape.optional(shape.integer(1)),
  }),
  "broker-registered": shape.exact({
    brokerId: brokerIdShape,
    directoryId: directoryIdShape,
    incarnation: uuidShape,
    brokerEpoch: counterShape,
    rack: shape.optional(shape.text),
    machine: shape.optional(shape.text),
    clientListeners: shape.list(shape.exact(listenerFields)),
    peerAddress: shape.exact(endpointFields),
    isFenced: shape.flag,
  }),
  "broker-fenced": shape.exact({ brokerId: brokerIdShape, brokerEpoch: counterShape }),
  "broker-unfenced": shape.exact({ brokerId: brokerIdShape, brokerEpoch: counterShape }),
  "topic-created": shape.exact({
    topicId: topicIdShape,
    name: shape.text,
    kind: shape.oneOf(["clients", "coordinator"]),
    replicationFactor: shape.integer(1),
    growsWithCluster: shape.optional(shape.flag),
    config: textMapShape,
    partitions: shape.list(partitionImageShape),
    createdMs: shape.optional(shape.integer()),
    hasMovedKeys: shape.optional(shape.flag),
    settingHistory: shape.optional(settingHistoryShape),
  }),
  "partitions-added": shape.exact({
    topicId: topicIdShape,
    partitions: shape.list(partitionImageShape),
    hasMovedKeys: shape.optional(shape.flag),
  }),
  /** All settings after the change, not a difference. */
  "topic-config-changed": shape.exact({
    topicId: topicIdShape,
    config: textMapShape,
    /** The whole history. Absent if it stays as it is. */
    settingHistory: shape.optional(settingHistoryShape),
  }),
  /** A final deletion. */
  "topic-deleted": shape.exact({ topicId: topicIdShape }),
  /**
   * A deletion that frees the name and keeps the replicas. It is repeated when `erasureDueMs`
   * changes, and one of the next two ends it.
   */
  "topic-soft-deleted": shape.exact({
    topicId: topicIdShape,
    deletedMs: shape.integer(),
    sizeBytes: shape.optional(counterShape),
    erasureDueMs: shape.optional(shape.integer()),
  }),
  "topic-undeleted": shape.exact({ topicId: topicIdShape, name: shape.text }),
  /** The name and the reason are for the brokers' log. */
  "topic-purged": shape.exact({
    topicId: topicIdShape,
    name: shape.text,
    reason: purgeReasonShape,
  }),
  "producer-ids-allocated": shape.exact({ nextProducerId: counterShape }),
  /**
   * Written in snapshots. Numbers are never reused, and the other records of a snapshot do not show
   * the numbers that deleted topics and brokers had.
   */
  "counters-raised": shape.exact({
    nextGroup: counterShape,
    nextEpoch: counterShape,
    nextProducerId: counterShape,
  }),
  /** Later records, messages and files may need this level. */
  "feature-level-raised": shape.exact({ level: shape.integer(1) }),
  /** A group's whole replica set, written when a change of it begins and when the change ends. */
  "replicas-changed": shape.exact({
    address: groupAddressShape,
    set: replicaSetShape,
  }),
  "replication-factor-changed": shape.exact({
    topicIds: shape.list(topicIdShape),
    replicationFactor: shape.integer(1),
    growsWithCluster: shape.flag,
  }),
  /** The whole state after the change. A removed broker loses its registration. */
  "broker-state-changed": shape.exact({
    brokerId: brokerIdShape,
    status: shape.oneOf(["in", "leaving", "removed"]),
    mayReturn: shape.optional(shape.flag),
    firstEpoch: counterShape,
    retiredDirectories: shape.list(directoryIdShape),
    isFull: shape.flag,
    isHeavy: shape.optional(shape.flag),
  }),
  /** All settings of a group or broker after the change, not a difference. */
  "settings-changed": shape.exact({
    owner: shape.oneOf(SETTING_OWNERS),
    name: shape.text,
    settings: textMapShape,
  }),
  "access-changed": shape.exact({ record: accessRecordShape }),
  /** All queues of a topic after the change, not a difference. */
  "queues-changed": shape.exact({
    topicId: topicIdShape,
    queues: shape.list(queueImageShape),
    nextNumber: shape.integer(1),
  }),
  /** This and the next raise the revision of the topic's schedules by one. */
  "schedule-set": shape.exact({ topicId: topicIdShape, schedule: scheduleImageShape }),
  "schedule-removed": shape.exact({
    topicId: topicIdShape,
    queue: shape.integer(1),
    name: shape.text,
  }),
  /** Written in snapshots and by a recovery. `TopicSchedules` documents the fields. */
  "schedule-counters-set": shape.exact({
    topicId: topicIdShape,
    revision: counterShape,
    vacated: shape.list(partitionShape),
    vacatedRevision: counterShape,
  }),
  "key-index-build-changed": shape.exact({ topicId: topicIdShape, build: keyIndexBuildShape }),
  "archive-changed": shape.exact({ archive: clusterArchiveShape }),
  /** `turn` is the generation of the topic's next archive. */
  "topic-archive-ended": shape.exact({ topicId: topicIdShape, turn: shape.integer(1) }),
  /** The topic's archive continues in another store, as generation `turn`. */
  "topic-archive-lost": shape.exact({ topicId: topicIdShape, turn: shape.integer(1) }),
  "deleted-archive-noted": shape.exact({ deleted: deletedArchiveShape }),
  "deleted-archive-emptied": shape.exact({ topicId: topicIdShape }),
});

/** One change of the cluster's metadata. */
export type MetadataRecord = Shaped<typeof metadataRecordShape>;

/** Version of the layout of every record. A reader refuses later versions. */
export const METADATA_RECORD_VERSION = 1;
