import { api } from "../api.ts";
import { array, int16, int32, int64, records, string, struct } from "../schema/kinds.ts";

const recordError = {
  batchIndex: int32,
  batchIndexErrorMessage: string.nullable().default(null),
};
const nodeEndpoint = {
  nodeId: int32,
  host: string,
  port: int32,
  rack: string.nullable().default(null),
};

/** Appends one record batch to each of several partitions. */
export const produceApi = api({
  name: "Produce",
  key: 0,
  versions: [3, 12],
  flexibleSince: 9,
  request: {
    transactionalId: string.nullable().default(null),
    acks: int16,
    timeoutMs: int32,
    topicData: array({
      name: string,
      partitionData: array({ index: int32, records: records.nullable() }),
    }),
  },
  response: {
    responses: array({
      name: string,
      partitionResponses: array({
        index: int32,
        errorCode: int16,
        baseOffset: int64,
        logAppendTimeMs: int64.default(-1),
        logStartOffset: int64.since(5).default(-1),
        recordErrors: array(recordError).since(8).default([]),
        errorMessage: string.since(8).nullable().default(null),
        currentLeader: struct({ leaderId: int32.default(-1), leaderEpoch: int32.default(-1) })
          .since(10)
          .tagged(0),
      }),
    }),
    throttleTimeMs: int32.default(0),
    nodeEndpoints: array(nodeEndpoint).since(10).tagged(0),
  },
});
