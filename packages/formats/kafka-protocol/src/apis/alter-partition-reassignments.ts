import { api } from "../api.ts";
import { array, arrayOf, int16, int32, string } from "../schema/kinds.ts";

const partitionToMove = {
  partitionIndex: int32,
  /** Null cancels the move. */
  replicas: arrayOf(int32).nullable().default(null),
};

const outcome = { errorCode: int16, errorMessage: string.nullable() };

/** Moves partitions to other brokers, or takes moves back. */
export const alterPartitionReassignmentsApi = api({
  name: "AlterPartitionReassignments",
  key: 45,
  versions: [0, 0],
  flexibleSince: 0,
  request: {
    timeoutMs: int32.default(60_000),
    topics: array({ name: string, partitions: array(partitionToMove) }),
  },
  response: {
    throttleTimeMs: int32.default(0),
    ...outcome,
    responses: array({ name: string, partitions: array({ partitionIndex: int32, ...outcome }) }),
  },
});
