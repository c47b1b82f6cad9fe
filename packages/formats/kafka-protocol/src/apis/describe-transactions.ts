import { api } from "../api.ts";
import { array, arrayOf, int16, int32, int64, string } from "../schema/kinds.ts";

/** The state of transactional ids at their coordinator. */
export const describeTransactionsApi = api({
  name: "DescribeTransactions",
  key: 65,
  versions: [0, 0],
  flexibleSince: 0,
  request: { transactionalIds: arrayOf(string) },
  response: {
    throttleTimeMs: int32.default(0),
    transactionStates: array({
      errorCode: int16,
      transactionalId: string,
      transactionState: string.default(""),
      transactionTimeoutMs: int32.default(0),
      transactionStartTimeMs: int64.default(0),
      producerId: int64.default(0),
      producerEpoch: int16.default(0),
      topics: array({ topic: string, partitions: arrayOf(int32) }).default([]),
    }),
  },
});
