import { CodedError } from "@stratalog/base";
import { initProducerIdApi, KAFKA_ERRORS } from "@stratalog/kafka-protocol";
import { kafkaErrorOf } from "../error-codes.ts";
import { kafkaHandler } from "../handler.ts";

/** Assigns ids to idempotent producers. */
export const initProducerIdHandler = kafkaHandler(
  initProducerIdApi,
  "initProducer",
  async (request, call) => {
    const failed = { producerId: -1, producerEpoch: -1 };
    if (request.transactionalId === "") {
      call.logRefusal("transactional.id is empty: leave it unset");
      return { ...failed, errorCode: KAFKA_ERRORS.INVALID_REQUEST };
    }
    if (request.transactionalId !== null) {
      // There are no transactions yet; this error ends the producer.
      call.logRefusal("transactions are not supported: leave transactional.id unset");
      return { ...failed, errorCode: KAFKA_ERRORS.UNSUPPORTED_VERSION };
    }
    try {
      const producerId = await call.services.cluster.nextProducerId(call);
      return { errorCode: KAFKA_ERRORS.NONE, producerId, producerEpoch: 0 };
    } catch (error) {
      if (CodedError.is(error) && error.code === "ACCESS_DENIED") {
        // The request names no topic, so clients expect the error for the cluster.
        return { ...failed, errorCode: KAFKA_ERRORS.CLUSTER_AUTHORIZATION_FAILED };
      }
      // Every temporary failure gets the code that Kafka sends while it has no ids, because several
      // clients give up after any other retriable code.
      const isTemporary = CodedError.is(error) && (error.retriable || error.code === "ABORTED");
      if (isTemporary) return { ...failed, errorCode: KAFKA_ERRORS.COORDINATOR_LOAD_IN_PROGRESS };
      return { ...failed, errorCode: kafkaErrorOf(error, call) };
    }
  },
);
