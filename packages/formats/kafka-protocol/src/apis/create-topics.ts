import { api } from "../api.ts";
import { array, arrayOf, boolean, int16, int32, int8, string, uuid } from "../schema/kinds.ts";

const wantedTopic = {
  name: string,
  /** -1: the server's default, or given by `assignments`. The same holds for the factor. */
  numPartitions: int32,
  replicationFactor: int16,
  assignments: array({ partitionIndex: int32, brokerIds: arrayOf(int32) }),
  configs: array({ name: string, value: string.nullable() }),
};

const createdConfig = {
  name: string,
  value: string.nullable(),
  readOnly: boolean,
  configSource: int8.default(-1),
  isSensitive: boolean,
};

/** Creates topics, each of which succeeds or fails by itself. */
export const createTopicsApi = api({
  name: "CreateTopics",
  key: 19,
  versions: [2, 7],
  flexibleSince: 5,
  request: {
    topics: array(wantedTopic),
    timeoutMs: int32.default(60_000),
    validateOnly: boolean.default(false),
  },
  response: {
    throttleTimeMs: int32.default(0),
    topics: array({
      name: string,
      topicId: uuid.since(7),
      errorCode: int16,
      errorMessage: string.nullable(),
      /** Why `configs` is null. */
      topicConfigErrorCode: int16.since(5).tagged(0),
      numPartitions: int32.since(5).default(-1),
      replicationFactor: int16.since(5).default(-1),
      configs: array(createdConfig).since(5).nullable().default([]),
    }),
  },
});
