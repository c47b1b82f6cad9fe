// The requests of a transactional producer to its coordinator.
import { CodedError } from "@stratalog/base";
import {
  addOffsetsToTxnApi,
  addPartitionsToTxnApi,
  endTxnApi,
  KAFKA_ERRORS,
  type ResponseTo,
} from "@stratalog/kafka-protocol";
import type { WriterEnd, WriterRequest } from "@stratalog/services";
import { lookupErrorOf } from "../error-codes.ts";
import { type KafkaCall, type KafkaHandler, kafkaHandler } from "../handler.ts";
import { type ProducerConnections, writerOf } from "./producer-connections.ts";
import { transactionErrorOf } from "./transaction-errors.ts";

/** First version of these three APIs that knows PRODUCER_FENCED. */
const FENCED_SINCE = 2;
/** First version of EndTxn in the second protocol (KIP-890). */
const RAISES_EPOCH_SINCE = 5;

/** Adds partitions to a transaction: all of them, or none. */
export function addPartitionsToTxnHandler(connections: ProducerConnections): KafkaHandler {
  return kafkaHandler(addPartitionsToTxnApi, "beginTransaction", async (request, call) => {
    const { transactions } = call.services;
    const writer = {
      transactionalId: request.v3AndBelowTransactionalId,
      producerId: request.v3AndBelowProducerId,
      epoch: request.v3AndBelowProducerEpoch,
    };
    const partitions = request.v3AndBelowTopics
      .filter((topic) => topic.partitions.length > 0)
      .map(({ name, partitions: numbers }) => ({ topic: name, partitions: [...new Set(numbers)] }));
    let isOneRefused = false;
    const errorCode = await atCoordinator({ writer, connections, call }, async () => {
      isOneRefused = partitions.some(({ topic, partitions: numbers }) =>
        numbers.some((partition) => transactions.refusalOf({ topic, partition }, call)),
      );
      if (!isOneRefused) await transactions.add({ ...writer, partitions, groupIds: [] }, call);
    });
    const errorOf = (topic: string, partition: number): number => {
      if (!isOneRefused) return errorCode;
      return partitionErrorOf(transactions.refusalOf({ topic, partition }, call), call);
    };
    return {
      resultsByTopicV3AndBelow: partitions.map(({ topic, partitions: numbers }) => ({
        name: topic,
        resultsByPartition: numbers.map((partitionIndex) => {
          return { partitionIndex, partitionErrorCode: errorOf(topic, partitionIndex) };
        }),
      })),
    };
  });
}

/** Adds a group to a transaction. */
export function addOffsetsToTxnHandler(connections: ProducerConnections): KafkaHandler {
  return kafkaHandler(addOffsetsToTxnApi, "beginTransaction", async (request, call) => {
    const writer = writerOf(request);
    const errorCode = await atCoordinator({ writer, connections, call }, () =>
      call.services.transactions.add(
        { ...writer, partitions: [], groupIds: [request.groupId] },
        call,
      ),
    );
    return { errorCode };
  });
}

/** Commits or aborts a transaction. */
export function endTxnHandler(connections: ProducerConnections): KafkaHandler {
  return kafkaHandler(endTxnApi, "endTransaction", async (request, call) => {
    const writer = writerOf(request);
    const outcome = request.committed ? "committed" : "aborted";
    if (call.version >= RAISES_EPOCH_SINCE) return await endEpoch({ ...writer, outcome }, call);
    const errorCode = await atCoordinator({ writer, connections, call }, () =>
      call.services.transactions.end({ ...writer, outcome }, call),
    );
    return { errorCode };
  });
}

/** An epoch has one transaction, so a late request is harmless on any connection. */
async function endEpoch(end: WriterEnd, call: KafkaCall): Promise<ResponseTo<typeof endTxnApi>> {
  try {
    const next = await call.services.transactions.end({ ...end, raisesEpoch: true }, call);
    // A fenced instance learns its outcome, and keeps the epoch that is refused from now on.
    const { producerId, epoch: producerEpoch } = next ?? end;
    return { errorCode: KAFKA_ERRORS.NONE, producerId, producerEpoch };
  } catch (error) {
    // After a timeout the client aborts, which gets it the new epoch.
    const isAborted = CodedError.from(error).code === "TRANSACTION_ABORTED";
    if (isAborted && end.outcome === "committed") {
      return { errorCode: KAFKA_ERRORS.TRANSACTION_ABORTABLE };
    }
    return { errorCode: transactionErrorOf(error, call, FENCED_SINCE) };
  }
}

/** Carries a request out unless it may be late, and resolves with Kafka's error code. */
async function atCoordinator(
  request: {
    readonly writer: WriterRequest;
    readonly connections: ProducerConnections;
    readonly call: KafkaCall;
  },
  carryOut: () => Promise<unknown>,
): Promise<number> {
  const { writer, connections, call } = request;
  try {
    const leadingSinceMs = call.services.transactions.leadingSinceMs(writer.transactionalId, call);
    if (!connections.admits(writer, { leadingSinceMs }, call)) {
      return KAFKA_ERRORS.COORDINATOR_LOAD_IN_PROGRESS;
    }
    await carryOut();
    return KAFKA_ERRORS.NONE;
  } catch (error) {
    return transactionErrorOf(error, call, FENCED_SINCE);
  }
}

/** The error of one partition in a request that some partition has made fail. */
function partitionErrorOf(refusal: CodedError | undefined, call: KafkaCall): number {
  if (refusal === undefined) return KAFKA_ERRORS.OPERATION_NOT_ATTEMPTED;
  return lookupErrorOf(refusal, call);
}
