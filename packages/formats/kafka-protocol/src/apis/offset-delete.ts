import { api } from "../api.ts";
import { array, int16, int32, string } from "../schema/kinds.ts";

/** Forgets a group's offsets in topics that no member reads. */
export const offsetDeleteApi = api({
  name: "OffsetDelete",
  key: 47,
  versions: [0, 0],
  request: {
    groupId: string,
    topics: array({ name: string, partitions: array({ partitionIndex: int32 }) }),
  },
  response: {
    errorCode: int16,
    throttleTimeMs: int32.default(0),
    topics: array({
      name: string,
      partitions: array({ partitionIndex: int32, errorCode: int16 }),
    }),
  },
});
