import { api } from "../api.ts";
import { array, arrayOf, int16, int32, string, uuid } from "../schema/kinds.ts";

/** Deletes topics, from version 6 on also by id. */
export const deleteTopicsApi = api({
  name: "DeleteTopics",
  key: 20,
  versions: [1, 6],
  flexibleSince: 4,
  request: {
    /** Each has a name or an id. */
    topics: array({ name: string.nullable().default(null), topicId: uuid })
      .since(6)
      .default([]),
    topicNames: arrayOf(string).until(5).default([]),
    timeoutMs: int32,
  },
  response: {
    throttleTimeMs: int32.default(0),
    responses: array({
      name: string.nullable(6),
      topicId: uuid.since(6),
      errorCode: int16,
      errorMessage: string.since(5).nullable().default(null),
    }),
  },
});
