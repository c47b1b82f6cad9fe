import { api } from "../api.ts";
import { array, int16, int32, int64, string } from "../schema/kinds.ts";

const committedPartition = {
  partitionIndex: int32,
  committedOffset: int64,
  committedLeaderEpoch: int32.since(6).default(-1),
  committedMetadata: string.nullable(),
};

/** Stores how far a group has read. */
export const offsetCommitApi = api({
  name: "OffsetCommit",
  key: 8,
  versions: [2, 9],
  flexibleSince: 8,
  request: {
    groupId: string,
    /** The generation in a classic group, else the member epoch; -1 from outside of the group. */
    generationIdOrMemberEpoch: int32.default(-1),
    memberId: string,
    groupInstanceId: string.since(7).nullable().default(null),
    retentionTimeMs: int64.until(4).default(-1),
    topics: array({ name: string, partitions: array(committedPartition) }),
  },
  response: {
    throttleTimeMs: int32.since(3).default(0),
    topics: array({
      name: string,
      partitions: array({ partitionIndex: int32, errorCode: int16 }),
    }),
  },
});
