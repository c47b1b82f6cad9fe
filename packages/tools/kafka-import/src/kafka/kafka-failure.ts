import type { CodedError, ErrorCode } from "@stratalog/base";
import { KAFKA_ERRORS, type KafkaError } from "@stratalog/kafka-protocol";
import { importError } from "../core/import-error.ts";

/** Kafka errors that are not retried. All others are, since leaders move and disks come back. */
const PERMANENT_ERRORS: Partial<Record<KafkaError, ErrorCode>> = {
  TOPIC_AUTHORIZATION_FAILED: "ACCESS_DENIED",
  GROUP_AUTHORIZATION_FAILED: "ACCESS_DENIED",
  CLUSTER_AUTHORIZATION_FAILED: "ACCESS_DENIED",
  SASL_AUTHENTICATION_FAILED: "AUTHENTICATION_FAILED",
  ILLEGAL_SASL_STATE: "AUTHENTICATION_FAILED",
  UNSUPPORTED_VERSION: "UNSUPPORTED_VERSION",
  UNSUPPORTED_COMPRESSION_TYPE: "UNSUPPORTED_COMPRESSION",
  CORRUPT_MESSAGE: "CORRUPT_BATCH",
  INVALID_REQUEST: "INVALID_REQUEST",
};

/** Converts a Kafka error code. `what` describes the request, for example "to read orders/3". */
export function kafkaFailure(errorCode: number, what: string): CodedError {
  // The keys of the table are exactly the members of the type.
  const names = Object.keys(KAFKA_ERRORS) as KafkaError[];
  const name = names.find((each) => KAFKA_ERRORS[each] === errorCode);
  const code = (name && PERMANENT_ERRORS[name]) ?? "BROKER_NOT_AVAILABLE";
  return importError(code, `the source refuses ${what}: ${name ?? `error ${errorCode}`}`);
}

/** Throws unless the code stands for no error. */
export function checkErrorCode(errorCode: number, what: string): void {
  if (errorCode !== KAFKA_ERRORS.NONE) throw kafkaFailure(errorCode, what);
}
