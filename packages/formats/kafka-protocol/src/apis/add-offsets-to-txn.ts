import { api } from "../api.ts";
import { int16, int32, int64, string } from "../schema/kinds.ts";

/** Names a group before a transaction commits offsets of it. */
export const addOffsetsToTxnApi = api({
  name: "AddOffsetsToTxn",
  key: 25,
  versions: [0, 3],
  flexibleSince: 3,
  request: { transactionalId: string, producerId: int64, producerEpoch: int16, groupId: string },
  response: { throttleTimeMs: int32.default(0), errorCode: int16 },
});
