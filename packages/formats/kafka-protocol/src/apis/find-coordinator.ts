import { api } from "../api.ts";
import { array, arrayOf, int16, int32, int8, string } from "../schema/kinds.ts";

/** Which broker manages a group. Up to version 3 a request names one group, then any number. */
export const findCoordinatorApi = api({
  name: "FindCoordinator",
  key: 10,
  versions: [0, 4],
  flexibleSince: 3,
  request: {
    key: string.until(3).default(""),
    /** 0: a consumer group, 1: a transactional id. */
    keyType: int8.since(1).default(0),
    coordinatorKeys: arrayOf(string).since(4).default([]),
  },
  response: {
    throttleTimeMs: int32.since(1).default(0),
    errorCode: int16.until(3).default(0),
    errorMessage: string.since(1).until(3).nullable().default(""),
    nodeId: int32.until(3).default(0),
    host: string.until(3).default(""),
    port: int32.until(3).default(0),
    coordinators: array({
      key: string,
      nodeId: int32,
      host: string,
      port: int32,
      errorCode: int16,
      errorMessage: string.nullable(),
    })
      .since(4)
      .default([]),
  },
});
