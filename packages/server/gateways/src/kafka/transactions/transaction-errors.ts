import { CodedError, type ErrorCode } from "@stratalog/base";
import { KAFKA_ERRORS } from "@stratalog/kafka-protocol";
import { coordinatorErrorOf } from "../error-codes.ts";
import type { KafkaCall } from "../handler.ts";

/** Refusals of what a client has sent. The answers have no text, so the log gives the reason. */
const LOGGED: ReadonlySet<ErrorCode> = new Set([
  "INVALID_REQUEST",
  "INVALID_GROUP_ID",
  "INVALID_TRANSACTION_STATE",
  "INVALID_TRANSACTION_TIMEOUT",
  "TRANSACTION_LIMIT",
  "UNSUPPORTED_VERSION",
]);

/**
 * Kafka's error code for a failed request of a transactional producer. Versions below `fencedSince`
 * do not know PRODUCER_FENCED.
 */
export function transactionErrorOf(error: unknown, call: KafkaCall, fencedSince: number): number {
  const { code, message } = CodedError.from(error);
  if (LOGGED.has(code)) call.logRefusal(message);
  if (code === "CONCURRENT_TRANSACTIONS") return KAFKA_ERRORS.CONCURRENT_TRANSACTIONS;
  if (code !== "PRODUCER_FENCED") return coordinatorErrorOf(error, call);
  return KAFKA_ERRORS[call.version < fencedSince ? "INVALID_PRODUCER_EPOCH" : "PRODUCER_FENCED"];
}
