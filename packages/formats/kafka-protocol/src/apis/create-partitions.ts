import { api } from "../api.ts";
import { array, arrayOf, boolean, int16, int32, string } from "../schema/kinds.ts";

const grownTopic = {
  name: string,
  /** How many partitions the topic shall have afterwards. */
  count: int32,
  /** Brokers of each new partition; null leaves the choice to the server. */
  assignments: array({ brokerIds: arrayOf(int32) }).nullable(),
};

/** Adds partitions to topics. */
export const createPartitionsApi = api({
  name: "CreatePartitions",
  key: 37,
  versions: [0, 3],
  flexibleSince: 2,
  request: { topics: array(grownTopic), timeoutMs: int32, validateOnly: boolean },
  response: {
    throttleTimeMs: int32.default(0),
    results: array({
      name: string,
      errorCode: int16,
      errorMessage: string.nullable().default(null),
    }),
  },
});
