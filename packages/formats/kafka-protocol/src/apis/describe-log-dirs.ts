import { api } from "../api.ts";
import { array, arrayOf, boolean, int16, int32, int64, string } from "../schema/kinds.ts";

const replica = {
  partitionIndex: int32,
  partitionSize: int64,
  offsetLag: int64,
  /** Whether the replica is still being copied into this directory. */
  isFutureKey: boolean,
};

/** The data directories of the asked broker, and what its replicas take there. */
export const describeLogDirsApi = api({
  name: "DescribeLogDirs",
  key: 35,
  versions: [1, 4],
  flexibleSince: 2,
  request: {
    /** Null asks for all topics. */
    topics: array({ topic: string, partitions: arrayOf(int32) }).nullable(),
  },
  response: {
    throttleTimeMs: int32.default(0),
    errorCode: int16.since(3).default(0),
    results: array({
      errorCode: int16,
      logDir: string,
      topics: array({ name: string, partitions: array(replica) }),
      /** Size of the volume. */
      totalBytes: int64.since(4).default(-1),
      usableBytes: int64.since(4).default(-1),
    }),
  },
});
