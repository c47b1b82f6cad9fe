import { api } from "../api.ts";
import { boolean, int16, int32, int64, string } from "../schema/kinds.ts";

/** Commits or aborts a producer's open transaction. */
export const endTxnApi = api({
  name: "EndTxn",
  key: 26,
  versions: [0, 5],
  flexibleSince: 3,
  request: { transactionalId: string, producerId: int64, producerEpoch: int16, committed: boolean },
  response: {
    throttleTimeMs: int32.default(0),
    errorCode: int16,
    producerId: int64.since(5).default(-1),
    producerEpoch: int16.since(5).default(-1),
  },
});
