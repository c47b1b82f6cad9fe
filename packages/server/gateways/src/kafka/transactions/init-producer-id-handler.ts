import { CodedError, TRANSACTIONAL_PRODUCER_ID_MIN } from "@stratalog/base";
import {
  initProducerIdApi,
  KAFKA_ERRORS,
  type RequestOf,
  type ResponseTo,
} from "@stratalog/kafka-protocol";
import { kafkaErrorOf } from "../error-codes.ts";
import { type KafkaCall, type KafkaHandler, kafkaHandler } from "../handler.ts";
import type { ProducerConnections } from "./producer-connections.ts";
import { transactionErrorOf } from "./transaction-errors.ts";

type Request = RequestOf<typeof initProducerIdApi>;
type Response = ResponseTo<typeof initProducerIdApi>;

/** First version that knows PRODUCER_FENCED. */
const FENCED_SINCE = 4;

/** Assigns ids to idempotent producers, and epochs to transactional ones. */
export function initProducerIdHandler(connections: ProducerConnections): KafkaHandler {
  return kafkaHandler(initProducerIdApi, "initProducer", (request, call) => {
    const { transactionalId } = request;
    if (transactionalId === null) return initIdempotent(call);
    return initTransactional({ ...request, transactionalId }, connections, call);
  });
}

async function initIdempotent(call: KafkaCall): Promise<Response> {
  try {
    const producerId = await call.services.cluster.nextProducerId(call);
    return { errorCode: KAFKA_ERRORS.NONE, producerId, producerEpoch: 0 };
  } catch (error) {
    if (CodedError.is(error) && error.code === "ACCESS_DENIED") {
      // The request names no topic, so clients expect the error for the cluster.
      return failed(KAFKA_ERRORS.CLUSTER_AUTHORIZATION_FAILED);
    }
    // Every temporary failure gets the code that Kafka sends while it has no ids, because several
    // clients give up after any other retriable code.
    const isTemporary = CodedError.is(error) && (error.retriable || error.code === "ABORTED");
    if (isTemporary) return failed(KAFKA_ERRORS.COORDINATOR_LOAD_IN_PROGRESS);
    return failed(kafkaErrorOf(error, call));
  }
}

/** A producer that names its id and epoch goes on after a failure, unless fenced (KIP-360). */
async function initTransactional(
  request: Request & { readonly transactionalId: string },
  connections: ProducerConnections,
  call: KafkaCall,
): Promise<Response> {
  const { transactionalId, transactionTimeoutMs: timeoutMs, producerId } = request;
  const { transactions } = call.services;
  if (transactionalId === "") {
    call.logRefusal("transactional.id is empty: leave it unset");
    return failed(KAFKA_ERRORS.INVALID_REQUEST);
  }
  if ((producerId === -1) !== (request.producerEpoch === -1)) {
    call.logRefusal("a producer id and its epoch are given together, or not at all");
    return failed(KAFKA_ERRORS.INVALID_REQUEST);
  }
  // A new instance of @platformatic/kafka sends producer id 0, which no transactional id has.
  const isNew = producerId < TRANSACTIONAL_PRODUCER_ID_MIN;
  const previous = isNew ? undefined : { producerId, epoch: request.producerEpoch };
  try {
    const leadingSinceMs = transactions.leadingSinceMs(transactionalId, call);
    const writer = await transactions.init({ transactionalId, timeoutMs, previous }, call);
    // With `previous` the request may be a late repeat, whose epoch is an old one.
    if (previous === undefined)
      connections.begin({ ...writer, transactionalId }, { leadingSinceMs });
    return {
      errorCode: KAFKA_ERRORS.NONE,
      producerId: writer.producerId,
      producerEpoch: writer.epoch,
    };
  } catch (error) {
    return failed(transactionErrorOf(error, call, FENCED_SINCE));
  }
}

function failed(errorCode: number): Response {
  return { errorCode, producerId: -1, producerEpoch: -1 };
}
