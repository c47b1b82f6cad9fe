import { CodedError } from "@stratalog/base";
import { describeProducersApi, KAFKA_ERRORS } from "@stratalog/kafka-protocol";
import type { ProducerStatus } from "@stratalog/partition";
import { distinct } from "../distinct.ts";
import { partitionErrorOf } from "../error-codes.ts";
import { kafkaHandler } from "../handler.ts";

/** Lists the producers of partitions that this broker leads. */
export const describeProducersHandler = kafkaHandler(
  describeProducersApi,
  "describeTopic",
  async (request, call) => {
    // Duplicates are left out, because each partition may be answered with thousands of producers.
    const topics = distinct(request.topics, ({ name }) => name).map(async (topic) => {
      const { name, partitionIndexes } = topic;
      const wanted = [...new Set(partitionIndexes)].map((partition) => ({
        topic: name,
        partition,
      }));
      const answers = await call.services.offsets.describeProducers(wanted, call.principal);
      const partitions = wanted.map(({ partition: partitionIndex }, at) => {
        const answer = answers[at];
        if (answer?.ok === true) {
          const activeProducers = answer.result.map(producerToWire);
          return { partitionIndex, errorCode: KAFKA_ERRORS.NONE, activeProducers };
        }
        return {
          partitionIndex,
          errorCode: partitionErrorOf(answer?.error, call),
          errorMessage: CodedError.is(answer?.error) ? answer.error.message : null,
          activeProducers: [],
        };
      });
      return { name, partitions };
    });
    return { topics: await Promise.all(topics) };
  },
);

function producerToWire(producer: ProducerStatus) {
  return {
    producerId: producer.producerId,
    producerEpoch: producer.epoch,
    lastSequence: producer.lastSequence,
    lastTimestamp: producer.seenWallMs,
    // Kafka takes this from the producer's last marker, and there are no markers.
    coordinatorEpoch: -1,
    currentTxnStartOffset: producer.openOffset ?? -1,
  };
}
