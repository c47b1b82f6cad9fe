import { api } from "../api.ts";
import { array, arrayOf, int16, int32, string } from "../schema/kinds.ts";

/** Chooses the data directories in which the asked broker keeps some replicas. */
export const alterReplicaLogDirsApi = api({
  name: "AlterReplicaLogDirs",
  key: 34,
  versions: [1, 2],
  flexibleSince: 2,
  request: {
    dirs: array({ path: string, topics: array({ name: string, partitions: arrayOf(int32) }) }),
  },
  response: {
    throttleTimeMs: int32.default(0),
    results: array({
      topicName: string,
      partitions: array({ partitionIndex: int32, errorCode: int16 }),
    }),
  },
});
