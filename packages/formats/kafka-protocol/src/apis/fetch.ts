import { api } from "../api.ts";
import {
  array,
  arrayOf,
  int16,
  int32,
  int64,
  int8,
  records,
  string,
  struct,
  uuid,
} from "../schema/kinds.ts";

const BYTES_MAX = 0x7fff_ffff;

const wantedPartition = {
  partition: int32,
  currentLeaderEpoch: int32.since(9).default(-1),
  fetchOffset: int64,
  lastFetchedEpoch: int32.since(12).default(-1),
  logStartOffset: int64.since(5).default(-1),
  partitionMaxBytes: int32,
};

const partitionData = {
  partitionIndex: int32,
  errorCode: int16,
  highWatermark: int64,
  lastStableOffset: int64.default(-1),
  logStartOffset: int64.since(5).default(-1),
  divergingEpoch: struct({ epoch: int32.default(-1), endOffset: int64.default(-1) })
    .since(12)
    .tagged(0),
  currentLeader: struct({ leaderId: int32.default(-1), leaderEpoch: int32.default(-1) })
    .since(12)
    .tagged(1),
  snapshotId: struct({ endOffset: int64.default(-1), epoch: int32.default(-1) })
    .since(12)
    .tagged(2),
  abortedTransactions: array({ producerId: int64, firstOffset: int64 }).nullable(),
  preferredReadReplica: int32.since(11).default(-1),
  records: records.nullable(),
};

/** Reads records from several partitions, and waits for new ones. */
export const fetchApi = api({
  name: "Fetch",
  key: 1,
  versions: [4, 13],
  flexibleSince: 12,
  request: {
    clusterId: string.since(12).nullable().default(null).tagged(0),
    replicaId: int32.default(-1),
    maxWaitMs: int32,
    minBytes: int32,
    maxBytes: int32.default(BYTES_MAX),
    isolationLevel: int8.default(0),
    sessionId: int32.since(7).default(0),
    sessionEpoch: int32.since(7).default(-1),
    topics: array({
      topic: string.until(12),
      topicId: uuid.since(13),
      partitions: array(wantedPartition),
    }),
    forgottenTopicsData: array({
      topic: string.until(12),
      topicId: uuid.since(13),
      partitions: arrayOf(int32),
    })
      .since(7)
      .default([]),
    rackId: string.since(11).default(""),
  },
  response: {
    throttleTimeMs: int32.default(0),
    errorCode: int16.since(7),
    sessionId: int32.since(7).default(0),
    responses: array({
      topic: string.until(12),
      topicId: uuid.since(13),
      partitions: array(partitionData),
    }),
  },
});
