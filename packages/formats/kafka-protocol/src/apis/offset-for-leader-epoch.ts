import { api } from "../api.ts";
import { array, int16, int32, int64, string } from "../schema/kinds.ts";

const askedPartition = {
  partition: int32,
  currentLeaderEpoch: int32.default(-1),
  leaderEpoch: int32,
};

const epochEnd = {
  errorCode: int16,
  partition: int32,
  /** The asked epoch, or the last one before it that the partition knows. */
  leaderEpoch: int32.default(-1),
  endOffset: int64.default(-1),
};

/** Where leader epochs end. A consumer uses it to detect that records it read were truncated. */
export const offsetForLeaderEpochApi = api({
  name: "OffsetForLeaderEpoch",
  key: 23,
  versions: [2, 4],
  flexibleSince: 4,
  request: {
    /** Negative: not a broker. */
    replicaId: int32.since(3).default(-2),
    topics: array({ topic: string, partitions: array(askedPartition) }),
  },
  response: {
    throttleTimeMs: int32.default(0),
    topics: array({ topic: string, partitions: array(epochEnd) }),
  },
});
