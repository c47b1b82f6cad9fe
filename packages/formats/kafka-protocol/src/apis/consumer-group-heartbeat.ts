import { api } from "../api.ts";
import { array, arrayOf, int16, int32, string, struct, uuid } from "../schema/kinds.ts";

const topicPartitions = array({ topicId: uuid, partitions: arrayOf(int32) });

/**
 * Keeps a member in a group whose partitions the server assigns. The request tells what changed at
 * the member; the response tells which partitions to read. In both, null means unchanged.
 */
export const consumerGroupHeartbeatApi = api({
  name: "ConsumerGroupHeartbeat",
  key: 68,
  versions: [0, 1],
  flexibleSince: 0,
  request: {
    groupId: string,
    memberId: string,
    /** 0 joins, -1 leaves, -2 leaves for a restart under the same instance id. */
    memberEpoch: int32,
    instanceId: string.nullable().default(null),
    rackId: string.nullable().default(null),
    rebalanceTimeoutMs: int32.default(-1),
    subscribedTopicNames: arrayOf(string).nullable().default(null),
    subscribedTopicRegex: string.since(1).nullable().default(null),
    serverAssignor: string.nullable().default(null),
    /** What the member reads at present. */
    topicPartitions: topicPartitions.nullable().default(null),
  },
  response: {
    throttleTimeMs: int32.default(0),
    errorCode: int16,
    errorMessage: string.nullable().default(null),
    memberId: string.nullable().default(null),
    memberEpoch: int32,
    heartbeatIntervalMs: int32,
    assignment: struct({ topicPartitions }).nullable().default(null),
  },
});
