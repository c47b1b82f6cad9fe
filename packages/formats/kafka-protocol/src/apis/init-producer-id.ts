import { api } from "../api.ts";
import { int16, int32, int64, string } from "../schema/kinds.ts";

/** Gives a producer the id under which its batches are numbered. */
export const initProducerIdApi = api({
  name: "InitProducerId",
  key: 22,
  versions: [0, 4],
  flexibleSince: 2,
  request: {
    transactionalId: string.nullable(),
    transactionTimeoutMs: int32,
    producerId: int64.since(3).default(-1),
    producerEpoch: int16.since(3).default(-1),
  },
  response: {
    throttleTimeMs: int32.default(0),
    errorCode: int16,
    producerId: int64.default(-1),
    producerEpoch: int16,
  },
});
