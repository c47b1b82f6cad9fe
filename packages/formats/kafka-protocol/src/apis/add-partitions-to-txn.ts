import { api } from "../api.ts";
import { array, arrayOf, int16, int32, int64, string } from "../schema/kinds.ts";

/** Names partitions before a transaction writes to them. Later versions are for Kafka's brokers. */
export const addPartitionsToTxnApi = api({
  name: "AddPartitionsToTxn",
  key: 24,
  versions: [0, 3],
  flexibleSince: 3,
  request: {
    v3AndBelowTransactionalId: string,
    v3AndBelowProducerId: int64,
    v3AndBelowProducerEpoch: int16,
    v3AndBelowTopics: array({ name: string, partitions: arrayOf(int32) }),
  },
  response: {
    throttleTimeMs: int32.default(0),
    resultsByTopicV3AndBelow: array({
      name: string,
      resultsByPartition: array({ partitionIndex: int32, partitionErrorCode: int16 }),
    }),
  },
});
