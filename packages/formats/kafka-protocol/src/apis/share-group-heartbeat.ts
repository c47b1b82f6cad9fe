import { api } from "../api.ts";
import { array, arrayOf, int16, int32, string, struct, uuid } from "../schema/kinds.ts";

/**
 * Keeps a member in a share group, whose members read the same partitions. In request and response
 * null means unchanged.
 */
export const shareGroupHeartbeatApi = api({
  name: "ShareGroupHeartbeat",
  key: 76,
  versions: [1, 1],
  flexibleSince: 0,
  request: {
    groupId: string,
    memberId: string,
    /** 0 joins, -1 leaves. */
    memberEpoch: int32,
    rackId: string.nullable().default(null),
    subscribedTopicNames: arrayOf(string).nullable().default(null),
  },
  response: {
    throttleTimeMs: int32.default(0),
    errorCode: int16,
    errorMessage: string.nullable().default(null),
    memberId: string.nullable().default(null),
    memberEpoch: int32,
    heartbeatIntervalMs: int32,
    assignment: struct({ topicPartitions: array({ topicId: uuid, partitions: arrayOf(int32) }) })
      .nullable()
      .default(null),
  },
});
