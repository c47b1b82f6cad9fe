import { api } from "../api.ts";
import { array, boolean, int16, int32, string, uuid } from "../schema/kinds.ts";
import {
  acknowledgedTopics,
  currentLeader,
  nodeEndpoints,
  shareSessionFields,
} from "./share-fields.ts";

/** Tells what has become of the records that a member of a share group holds. */
export const shareAcknowledgeApi = api({
  name: "ShareAcknowledge",
  key: 79,
  versions: [1, 2],
  flexibleSince: 0,
  request: {
    ...shareSessionFields,
    isRenewAck: boolean.since(2).default(false),
    topics: acknowledgedTopics,
  },
  response: {
    throttleTimeMs: int32.default(0),
    errorCode: int16,
    errorMessage: string.nullable().default(null),
    acquisitionLockTimeoutMs: int32.since(2),
    responses: array({
      topicId: uuid,
      partitions: array({
        partitionIndex: int32,
        errorCode: int16,
        errorMessage: string.nullable().default(null),
        currentLeader,
      }),
    }),
    nodeEndpoints,
  },
});
