import { api } from "../api.ts";
import { array, arrayOf, int16, int32, int8, string } from "../schema/kinds.ts";

const partitionResult = { partitionId: int32, errorCode: int16, errorMessage: string.nullable() };

/** Elects the leaders of partitions. */
export const electLeadersApi = api({
  name: "ElectLeaders",
  key: 43,
  versions: [0, 2],
  flexibleSince: 2,
  request: {
    /** 0: the preferred replica. 1: any replica, where there is no leader. */
    electionType: int8.since(1).default(0),
    /** Null: all partitions. */
    topicPartitions: array({ topic: string, partitions: arrayOf(int32) }).nullable(),
    timeoutMs: int32.default(60_000),
  },
  response: {
    throttleTimeMs: int32.default(0),
    errorCode: int16.since(1).default(0),
    replicaElectionResults: array({ topic: string, partitionResult: array(partitionResult) }),
  },
});
