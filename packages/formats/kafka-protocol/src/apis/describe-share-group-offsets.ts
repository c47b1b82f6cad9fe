import { api } from "../api.ts";
import { array, arrayOf, int16, int32, int64, string, uuid } from "../schema/kinds.ts";

const partition = {
  partitionIndex: int32,
  /** -1: the group does not read the partition. */
  startOffset: int64,
  leaderEpoch: int32,
  lag: int64.since(1).default(-1),
  errorCode: int16,
  errorMessage: string.nullable().default(null),
};

/** How far share groups have come. */
export const describeShareGroupOffsetsApi = api({
  name: "DescribeShareGroupOffsets",
  key: 90,
  versions: [0, 1],
  flexibleSince: 0,
  request: {
    groups: array({
      groupId: string,
      /** Null asks for all that the group reads. */
      topics: array({ topicName: string, partitions: arrayOf(int32) }).nullable(),
    }),
  },
  response: {
    throttleTimeMs: int32.default(0),
    groups: array({
      groupId: string,
      topics: array({ topicName: string, topicId: uuid, partitions: array(partition) }),
      errorCode: int16,
      errorMessage: string.nullable().default(null),
    }),
  },
});
