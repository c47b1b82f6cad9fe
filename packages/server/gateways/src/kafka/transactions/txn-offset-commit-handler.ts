import { KAFKA_ERRORS, txnOffsetCommitApi } from "@stratalog/kafka-protocol";
import type { OffsetOutcome } from "@stratalog/services";
import { allToWire, commitOf, outcomesToWire } from "../groups/commit-fields.ts";
import { type KafkaHandler, kafkaHandler } from "../handler.ts";
import { type ProducerConnections, writerOf } from "./producer-connections.ts";
import { transactionErrorOf } from "./transaction-errors.ts";

/** First version whose clients all repeat the request after COORDINATOR_LOAD_IN_PROGRESS. */
const LOADING_SINCE = 2;
/** First version that adds the group to the transaction (KIP-890). */
const JOINS_SINCE = 5;

/** Stores offsets that count once their transaction commits. It goes to the group's coordinator. */
export function txnOffsetCommitHandler(connections: ProducerConnections): KafkaHandler {
  return kafkaHandler(txnOffsetCommitApi, "endTransaction", async (request, call) => {
    const { groupId, topics } = request;
    const { transactions, kafkaGroups } = call.services;
    const transaction = { ...writerOf(request), joins: call.version >= JOINS_SINCE };
    try {
      const leadingSinceMs = kafkaGroups.leadingSinceMs(groupId, call);
      if (!connections.admits(transaction, { groupId, leadingSinceMs }, call)) {
        // kafkajs repeats the request after this error alone.
        const oldError = "UNKNOWN_TOPIC_OR_PARTITION";
        const error = call.version < LOADING_SINCE ? oldError : "COORDINATOR_LOAD_IN_PROGRESS";
        return { topics: allToWire(topics, KAFKA_ERRORS[error]) };
      }
      const outcomes = await transactions.commitEach({ ...commitOf(request), transaction }, call);
      return { topics: outcomesToWire(topics, outcomes.map(asKnownToProducers)) };
    } catch (error) {
      // Kafka's group coordinators never send PRODUCER_FENCED.
      const errorCode = transactionErrorOf(error, call, Number.POSITIVE_INFINITY);
      return { topics: allToWire(topics, errorCode) };
    }
  });
}

/** Producers know ILLEGAL_GENERATION alone: they abort and go on. Java's fails for good otherwise. */
function asKnownToProducers(outcome: OffsetOutcome): OffsetOutcome {
  const isStale = outcome.refusal === "STALE_MEMBER_EPOCH";
  return isStale ? { ...outcome, refusal: "ILLEGAL_GENERATION" } : outcome;
}
