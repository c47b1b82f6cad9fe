import { api } from "../api.ts";
import { array, int16, int32, int64, string } from "../schema/kinds.ts";

const committedPartition = {
  partitionIndex: int32,
  committedOffset: int64,
  committedLeaderEpoch: int32.since(2).default(-1),
  committedMetadata: string.nullable(),
};

/** Stores offsets of a group that count once their transaction commits. */
export const txnOffsetCommitApi = api({
  name: "TxnOffsetCommit",
  key: 28,
  versions: [0, 5],
  flexibleSince: 3,
  request: {
    transactionalId: string,
    groupId: string,
    producerId: int64,
    producerEpoch: int16,
    generationIdOrMemberEpoch: int32.since(3).default(-1),
    memberId: string.since(3).default(""),
    groupInstanceId: string.since(3).nullable().default(null),
    topics: array({ name: string, partitions: array(committedPartition) }),
  },
  response: {
    throttleTimeMs: int32.default(0),
    topics: array({
      name: string,
      partitions: array({ partitionIndex: int32, errorCode: int16 }),
    }),
  },
});
