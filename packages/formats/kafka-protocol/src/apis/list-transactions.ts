import { api } from "../api.ts";
import { array, arrayOf, int16, int32, int64, string } from "../schema/kinds.ts";

/** The transactional ids that this broker coordinates. */
export const listTransactionsApi = api({
  name: "ListTransactions",
  key: 66,
  versions: [0, 1],
  flexibleSince: 0,
  request: {
    /** An empty filter lets every id through. */
    stateFilters: arrayOf(string),
    producerIdFilters: arrayOf(int64),
    /** Only transactions that have been open for more milliseconds; negative: all. */
    durationFilter: int64.since(1).default(-1),
  },
  response: {
    throttleTimeMs: int32.default(0),
    errorCode: int16,
    unknownStateFilters: arrayOf(string),
    transactionStates: array({
      transactionalId: string,
      producerId: int64,
      transactionState: string,
    }),
  },
});
