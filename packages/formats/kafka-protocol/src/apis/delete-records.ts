import { api } from "../api.ts";
import { array, int16, int32, int64, string } from "../schema/kinds.ts";

/** Moves the start of partitions forward. The offset -1 stands for the high watermark. */
export const deleteRecordsApi = api({
  name: "DeleteRecords",
  key: 21,
  versions: [0, 2],
  flexibleSince: 2,
  request: {
    topics: array({
      name: string,
      partitions: array({ partitionIndex: int32, offset: int64 }),
    }),
    timeoutMs: int32,
  },
  response: {
    throttleTimeMs: int32.default(0),
    topics: array({
      name: string,
      partitions: array({ partitionIndex: int32, lowWatermark: int64, errorCode: int16 }),
    }),
  },
});
