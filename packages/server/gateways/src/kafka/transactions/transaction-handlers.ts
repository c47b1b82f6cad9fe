import type { KafkaHandler } from "../handler.ts";
import { describeProducersHandler } from "./describe-producers-handler.ts";
import { initProducerIdHandler } from "./init-producer-id-handler.ts";
import { ProducerConnections } from "./producer-connections.ts";
import {
  addOffsetsToTxnHandler,
  addPartitionsToTxnHandler,
  endTxnHandler,
} from "./producer-handlers.ts";
import {
  describeTransactionsHandler,
  listTransactionsHandler,
} from "./transaction-admin-handlers.ts";
import { txnOffsetCommitHandler } from "./txn-offset-commit-handler.ts";

/** The handlers of all APIs for producer ids and transactions. */
export function transactionHandlers(): readonly KafkaHandler[] {
  const connections = new ProducerConnections();
  return [
    initProducerIdHandler(connections),
    addPartitionsToTxnHandler(connections),
    addOffsetsToTxnHandler(connections),
    txnOffsetCommitHandler(connections),
    endTxnHandler(connections),
    describeProducersHandler,
    describeTransactionsHandler,
    listTransactionsHandler,
  ];
}
