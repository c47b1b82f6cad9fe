import { api } from "../api.ts";
import { array, int16, int32, int64, int8, string } from "../schema/kinds.ts";

/** Finds offsets by time. The timestamp -1 asks for a partition's end, -2 for its start. */
export const listOffsetsApi = api({
  name: "ListOffsets",
  key: 2,
  versions: [1, 9],
  flexibleSince: 6,
  request: {
    replicaId: int32,
    isolationLevel: int8.since(2),
    topics: array({
      name: string,
      partitions: array({
        partitionIndex: int32,
        currentLeaderEpoch: int32.since(4).default(-1),
        timestamp: int64,
      }),
    }),
  },
  response: {
    throttleTimeMs: int32.since(2).default(0),
    topics: array({
      name: string,
      partitions: array({
        partitionIndex: int32,
        errorCode: int16,
        timestamp: int64.default(-1),
        offset: int64.default(-1),
        leaderEpoch: int32.since(4).default(-1),
      }),
    }),
  },
});
