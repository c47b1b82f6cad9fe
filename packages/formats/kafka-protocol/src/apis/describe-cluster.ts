import { api } from "../api.ts";
import { array, boolean, int16, int32, int8, string } from "../schema/kinds.ts";
import { NO_OPERATIONS } from "./authorized-operations.ts";

/** The cluster's id and brokers. */
export const describeClusterApi = api({
  name: "DescribeCluster",
  key: 60,
  versions: [0, 1],
  flexibleSince: 0,
  request: {
    includeClusterAuthorizedOperations: boolean,
    /** 1 asks for brokers, 2 for controllers. */
    endpointType: int8.since(1).default(1),
  },
  response: {
    throttleTimeMs: int32.default(0),
    errorCode: int16,
    errorMessage: string.nullable().default(null),
    endpointType: int8.since(1).default(1),
    clusterId: string,
    controllerId: int32.default(-1),
    brokers: array({
      brokerId: int32,
      host: string,
      port: int32,
      rack: string.nullable().default(null),
    }),
    clusterAuthorizedOperations: int32.default(NO_OPERATIONS),
  },
});
