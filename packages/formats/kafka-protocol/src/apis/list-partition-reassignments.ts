import { api } from "../api.ts";
import { array, arrayOf, int16, int32, string } from "../schema/kinds.ts";

const movingPartition = {
  partitionIndex: int32,
  replicas: arrayOf(int32),
  addingReplicas: arrayOf(int32),
  removingReplicas: arrayOf(int32),
};

/** The partitions whose replicas are being moved. */
export const listPartitionReassignmentsApi = api({
  name: "ListPartitionReassignments",
  key: 46,
  versions: [0, 0],
  flexibleSince: 0,
  request: {
    timeoutMs: int32.default(60_000),
    /** Null asks for all. */
    topics: array({ name: string, partitionIndexes: arrayOf(int32) })
      .nullable()
      .default(null),
  },
  response: {
    throttleTimeMs: int32.default(0),
    errorCode: int16,
    errorMessage: string.nullable(),
    topics: array({ name: string, partitions: array(movingPartition) }),
  },
});
