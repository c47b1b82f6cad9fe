import { api } from "../api.ts";
import { array, arrayOf, boolean, int16, int32, string, uuid } from "../schema/kinds.ts";
import { NO_OPERATIONS } from "./authorized-operations.ts";

const partition = {
  errorCode: int16,
  partitionIndex: int32,
  leaderId: int32,
  leaderEpoch: int32.since(7).default(-1),
  replicaNodes: arrayOf(int32),
  isrNodes: arrayOf(int32),
  offlineReplicas: arrayOf(int32).since(5),
};

const topic = {
  errorCode: int16,
  name: string.nullable(12),
  topicId: uuid.since(10),
  isInternal: boolean.since(1).default(false),
  partitions: array(partition),
  topicAuthorizedOperations: int32.since(8).default(NO_OPERATIONS),
};

/** Brokers, topics and the leaders of partitions. */
export const metadataApi = api({
  name: "Metadata",
  key: 3,
  versions: [0, 12],
  flexibleSince: 9,
  request: {
    /** Null asks for all topics; in version 0 an empty list does. */
    topics: array({ topicId: uuid.since(10), name: string.nullable(10) }).nullable(1),
    allowAutoTopicCreation: boolean.since(4).default(true),
    includeClusterAuthorizedOperations: boolean.since(8).until(10),
    includeTopicAuthorizedOperations: boolean.since(8),
  },
  response: {
    throttleTimeMs: int32.since(3).default(0),
    brokers: array({
      nodeId: int32,
      host: string,
      port: int32,
      rack: string.since(1).nullable().default(null),
    }),
    clusterId: string.since(2).nullable().default(null),
    controllerId: int32.since(1).default(-1),
    topics: array(topic),
    clusterAuthorizedOperations: int32.since(8).until(10).default(NO_OPERATIONS),
  },
});
