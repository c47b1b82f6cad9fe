import { CodedError } from "@stratalog/base";
import { KAFKA_ERRORS } from "@stratalog/kafka-protocol";
import { coordinatorErrorOf, partitionErrorOf } from "../error-codes.ts";
import type { KafkaCall } from "../handler.ts";

/** The fields in which an answer tells of an error. */
export interface ErrorFields {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

export const SUCCESS: ErrorFields = { errorCode: KAFKA_ERRORS.NONE, errorMessage: null };

/** Refusals that clients swallow, or show without the broker's words. */
const LOGGED: ReadonlySet<number> = new Set([
  KAFKA_ERRORS.INVALID_REQUEST,
  KAFKA_ERRORS.UNSUPPORTED_VERSION,
]);

/** A failed call to the coordinator of a share group. */
export function groupFailure(error: unknown, call: KafkaCall): ErrorFields {
  return failure(coordinatorErrorOf(error, call), error, call);
}

/** A failure in a partition, or of a whole request to the leader of partitions. */
export function leaderFailure(error: unknown, call: KafkaCall): ErrorFields {
  const code = partitionErrorOf(error, call);
  // Clients repeat an acknowledgement after a timeout. The other error is one of producers.
  const isUnknown = code === KAFKA_ERRORS.NOT_ENOUGH_REPLICAS_AFTER_APPEND;
  return failure(isUnknown ? KAFKA_ERRORS.REQUEST_TIMED_OUT : code, error, call);
}

/**
 * A partition that gave no records. Java's consumer throws at most errors, so each passing one
 * tells it to look for the leader again.
 */
export function fetchFailure(error: CodedError, call: KafkaCall): ErrorFields {
  const isPassing = error.retriable && error.code !== "UNKNOWN_TOPIC_OR_PARTITION";
  if (!isPassing && error.code !== "OUTCOME_UNKNOWN") return leaderFailure(error, call);
  return { errorCode: KAFKA_ERRORS.NOT_LEADER_OR_FOLLOWER, errorMessage: error.message };
}

function failure(errorCode: number, error: unknown, call: KafkaCall): ErrorFields {
  const { message } = CodedError.from(error);
  if (LOGGED.has(errorCode)) call.logRefusal(message);
  return { errorCode, errorMessage: message };
}
