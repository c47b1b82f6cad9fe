import { api } from "../api.ts";
import {
  array,
  arrayOf,
  boolean,
  int16,
  int32,
  int64,
  int8,
  records,
  string,
  uuid,
} from "../schema/kinds.ts";
import {
  acknowledgedTopics,
  currentLeader,
  nodeEndpoints,
  shareSessionFields,
} from "./share-fields.ts";

const BYTES_MAX = 0x7fff_ffff;

const partitionData = {
  partitionIndex: int32,
  errorCode: int16,
  errorMessage: string.nullable().default(null),
  acknowledgeErrorCode: int16,
  acknowledgeErrorMessage: string.nullable().default(null),
  currentLeader,
  records,
  /** By offset. Clients pass over other records of the batches. */
  acquiredRecords: array({ firstOffset: int64, lastOffset: int64, deliveryCount: int16 }),
};

/** Acknowledges records, then locks others for a member of a share group, and waits for some. */
export const shareFetchApi = api({
  name: "ShareFetch",
  key: 78,
  versions: [1, 2],
  flexibleSince: 0,
  request: {
    ...shareSessionFields,
    maxWaitMs: int32,
    minBytes: int32,
    maxBytes: int32.default(BYTES_MAX),
    maxRecords: int32,
    batchSize: int32,
    /** 0: the answer may exceed `maxRecords` to end with a batch. 1: it may not. */
    shareAcquireMode: int8.since(2).default(0),
    isRenewAck: boolean.since(2).default(false),
    /** These partitions are also added to the session. */
    topics: acknowledgedTopics,
    forgottenTopicsData: array({ topicId: uuid, partitions: arrayOf(int32) }),
  },
  response: {
    throttleTimeMs: int32.default(0),
    errorCode: int16,
    errorMessage: string.nullable().default(null),
    acquisitionLockTimeoutMs: int32,
    responses: array({ topicId: uuid, partitions: array(partitionData) }),
    nodeEndpoints,
  },
});
