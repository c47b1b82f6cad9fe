import { api } from "../api.ts";
import { array, arrayOf, boolean, int16, int32, int64, string } from "../schema/kinds.ts";

const wantedTopic = { name: string, partitionIndexes: arrayOf(int32) };

const topic = {
  name: string,
  partitions: array({
    partitionIndex: int32,
    committedOffset: int64,
    committedLeaderEpoch: int32.since(5).default(-1),
    metadata: string.nullable(),
    errorCode: int16,
  }),
};

/** How far groups have read. Up to version 7 a request names one group, then any number. */
export const offsetFetchApi = api({
  name: "OffsetFetch",
  key: 9,
  versions: [1, 9],
  flexibleSince: 6,
  request: {
    groupId: string.until(7).default(""),
    /** Null asks for every topic with offsets, here and in `groups`. */
    topics: array(wantedTopic).until(7).nullable(2).default([]),
    groups: array({
      groupId: string,
      memberId: string.since(9).nullable().default(null),
      memberEpoch: int32.since(9).default(-1),
      topics: array(wantedTopic).nullable(),
    })
      .since(8)
      .default([]),
    requireStable: boolean.since(7).default(false),
  },
  response: {
    throttleTimeMs: int32.since(3).default(0),
    topics: array(topic).until(7).default([]),
    errorCode: int16.since(2).until(7).default(0),
    groups: array({ groupId: string, topics: array(topic), errorCode: int16.default(0) })
      .since(8)
      .default([]),
  },
});
