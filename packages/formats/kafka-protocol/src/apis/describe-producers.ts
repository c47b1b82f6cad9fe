import { api } from "../api.ts";
import { array, arrayOf, int16, int32, int64, string } from "../schema/kinds.ts";

const producer = {
  producerId: int64,
  producerEpoch: int32,
  lastSequence: int32.default(-1),
  lastTimestamp: int64.default(-1),
  coordinatorEpoch: int32,
  currentTxnStartOffset: int64.default(-1),
};

/** The producers that partitions remember, and where their open transactions begin. */
export const describeProducersApi = api({
  name: "DescribeProducers",
  key: 61,
  versions: [0, 0],
  flexibleSince: 0,
  request: { topics: array({ name: string, partitionIndexes: arrayOf(int32) }) },
  response: {
    throttleTimeMs: int32.default(0),
    topics: array({
      name: string,
      partitions: array({
        partitionIndex: int32,
        errorCode: int16,
        errorMessage: string.nullable().default(null),
        activeProducers: array(producer),
      }),
    }),
  },
});
