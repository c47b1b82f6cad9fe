import { api } from "../api.ts";
import { array, int16, int32, string, uuid } from "../schema/kinds.ts";

/** Lets a share group without members forget topics. */
export const deleteShareGroupOffsetsApi = api({
  name: "DeleteShareGroupOffsets",
  key: 92,
  versions: [0, 0],
  flexibleSince: 0,
  request: { groupId: string, topics: array({ topicName: string }) },
  response: {
    throttleTimeMs: int32.default(0),
    errorCode: int16,
    errorMessage: string.nullable().default(null),
    responses: array({
      topicName: string,
      topicId: uuid,
      errorCode: int16,
      errorMessage: string.nullable().default(null),
    }),
  },
});
