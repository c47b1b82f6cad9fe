import { CodedError, type ErrorCode, type Logger, SUBCODE } from "@stratalog/base";
import { KAFKA_ERRORS, type KafkaError } from "@stratalog/kafka-protocol";
import type { ClassicRefusalCode, OffsetRefusalCode, PollRefusalCode } from "@stratalog/services";

/**
 * Kafka's error for each of ours. The choice decides what a client does next: whether it retries,
 * refreshes its metadata, or gives up, and whether it counts a record as possibly stored.
 */
const ERRORS: Readonly<Partial<Record<ErrorCode, KafkaError>>> = {
  INVALID_REQUEST: "INVALID_REQUEST",
  INVALID_CONFIG: "INVALID_CONFIG",
  UNSUPPORTED_VERSION: "UNSUPPORTED_VERSION",
  REQUEST_TIMED_OUT: "REQUEST_TIMED_OUT",
  INVALID_TOPIC: "INVALID_TOPIC",
  TOPIC_ALREADY_EXISTS: "TOPIC_ALREADY_EXISTS",
  UNKNOWN_TOPIC_OR_PARTITION: "UNKNOWN_TOPIC_OR_PARTITION",
  INVALID_PARTITIONS: "INVALID_PARTITIONS",
  INVALID_REPLICATION_FACTOR: "INVALID_REPLICATION_FACTOR",
  INVALID_REPLICA_ASSIGNMENT: "INVALID_REPLICA_ASSIGNMENT",
  UNKNOWN_BROKER: "INVALID_REPLICA_ASSIGNMENT",
  REASSIGNMENT_IN_PROGRESS: "REASSIGNMENT_IN_PROGRESS",
  NOT_CONTROLLER: "NOT_CONTROLLER",
  // Kafka has no equivalent of these three, so they get an error that clients retry.
  CONTROLLER_NOT_AVAILABLE: "LEADER_NOT_AVAILABLE",
  CLUSTER_NOT_FORMED: "LEADER_NOT_AVAILABLE",
  BROKER_NOT_AVAILABLE: "LEADER_NOT_AVAILABLE",
  NOT_LEADER: "NOT_LEADER_OR_FOLLOWER",
  LEADER_NOT_AVAILABLE: "LEADER_NOT_AVAILABLE",
  NOT_ENOUGH_REPLICAS: "NOT_ENOUGH_REPLICAS",
  // The records may be stored, and the client sends them again under the same sequence numbers.
  OUTCOME_UNKNOWN: "NOT_ENOUGH_REPLICAS_AFTER_APPEND",
  MESSAGE_TOO_LARGE: "MESSAGE_TOO_LARGE",
  CORRUPT_BATCH: "CORRUPT_MESSAGE",
  UNSUPPORTED_COMPRESSION: "UNSUPPORTED_COMPRESSION_TYPE",
  OUT_OF_ORDER_SEQUENCE: "OUT_OF_ORDER_SEQUENCE_NUMBER",
  INVALID_PRODUCER_EPOCH: "INVALID_PRODUCER_EPOCH",
  // Clients retry this error and count the records as not stored. Kafka's own error for throttling
  // would make librdkafka's producer give up.
  STORAGE_FULL: "KAFKA_STORAGE_ERROR",
  STORAGE_DAMAGED: "KAFKA_STORAGE_ERROR",
  THROTTLED: "KAFKA_STORAGE_ERROR",
  OFFSET_OUT_OF_RANGE: "OFFSET_OUT_OF_RANGE",
  OFFSET_NOT_AVAILABLE: "OFFSET_NOT_AVAILABLE",
  FENCED_LEADER_EPOCH: "FENCED_LEADER_EPOCH",
  UNKNOWN_LEADER_EPOCH: "UNKNOWN_LEADER_EPOCH",
  INVALID_GROUP_ID: "INVALID_GROUP_ID",
  GROUP_NOT_FOUND: "GROUP_ID_NOT_FOUND",
  GROUP_NOT_EMPTY: "NON_EMPTY_GROUP",
  NOT_COORDINATOR: "NOT_COORDINATOR",
  COORDINATOR_NOT_AVAILABLE: "COORDINATOR_NOT_AVAILABLE",
  UNKNOWN_MEMBER: "UNKNOWN_MEMBER_ID",
  FENCED_MEMBER_EPOCH: "FENCED_MEMBER_EPOCH",
  FENCED_INSTANCE_ID: "FENCED_INSTANCE_ID",
  // After a timeout. franz-go goes on with a new epoch after this error, but not after
  // PRODUCER_FENCED. The other clients treat both alike.
  TRANSACTION_ABORTED: "INVALID_PRODUCER_EPOCH",
  TRANSACTION_NOT_FOUND: "INVALID_PRODUCER_ID_MAPPING",
  INVALID_TRANSACTION_STATE: "INVALID_TXN_STATE",
  INVALID_TRANSACTION_TIMEOUT: "INVALID_TRANSACTION_TIMEOUT",
  TRANSACTION_LIMIT: "POLICY_VIOLATION",
  QUEUE_NOT_FOUND: "UNKNOWN_TOPIC_OR_PARTITION",
  // Producers do not retry this error, and show its message, which names the job that holds.
  QUEUE_FULL: "POLICY_VIOLATION",
  WRONG_PARTITION: "INVALID_RECORD",
  LOCK_LOST: "INVALID_RECORD_STATE",
  USER_NOT_FOUND: "RESOURCE_NOT_FOUND",
  LAST_ADMINISTRATOR: "POLICY_VIOLATION",
};

/** Kafka has an error for a denial on each kind of resource. */
function denialOf({ details }: CodedError): KafkaError {
  if (details["resource"] === "topic") return "TOPIC_AUTHORIZATION_FAILED";
  if (details["resource"] === "group") return "GROUP_AUTHORIZATION_FAILED";
  if (details["resource"] === "transaction") return "TRANSACTIONAL_ID_AUTHORIZATION_FAILED";
  return "CLUSTER_AUTHORIZATION_FAILED";
}

/** Kafka's error code for a failed call. An error without a code is a bug and is logged. */
export function kafkaErrorOf(error: unknown, { logger }: { readonly logger: Logger }): number {
  const isKnown = CodedError.is(error);
  if (!isKnown) logger.error({ err: error }, "a request failed because of a bug");
  if (isKnown && error.code === "ACCESS_DENIED") return KAFKA_ERRORS[denialOf(error)];
  if (isKnown && error.details["subcode"] === SUBCODE.topicProtected) {
    return KAFKA_ERRORS.POLICY_VIOLATION;
  }
  const name = isKnown ? ERRORS[error.code] : undefined;
  return KAFKA_ERRORS[name ?? "UNKNOWN_SERVER_ERROR"];
}

/**
 * Kafka's error code for a partition that a request names. Kafka only looks the name up, so an
 * empty or illegal one is unknown.
 */
export function lookupErrorOf(error: unknown, call: { readonly logger: Logger }): number {
  const code = kafkaErrorOf(error, call);
  return code === KAFKA_ERRORS.INVALID_TOPIC ? KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION : code;
}

/**
 * Kafka's error code for a partition in Produce or Fetch. Kafka never answers these with
 * LEADER_NOT_AVAILABLE, and its Java consumer throws when it gets that.
 */
export function partitionErrorOf(error: unknown, call: { readonly logger: Logger }): number {
  const code = lookupErrorOf(error, call);
  return code === KAFKA_ERRORS.LEADER_NOT_AVAILABLE ? KAFKA_ERRORS.NOT_LEADER_OR_FOLLOWER : code;
}

/**
 * Kafka's error code for a failed change of topics or settings. NOT_CONTROLLER is one of the few
 * errors that admin clients retry.
 */
export function administrationErrorOf(error: unknown, call: { readonly logger: Logger }): number {
  const code = kafkaErrorOf(error, call);
  return code === KAFKA_ERRORS.LEADER_NOT_AVAILABLE ? KAFKA_ERRORS.NOT_CONTROLLER : code;
}

/** Kafka's error for each refusal by a group's coordinator. */
const GROUP_ERRORS: Readonly<
  Record<ClassicRefusalCode | PollRefusalCode | OffsetRefusalCode, KafkaError>
> = {
  MEMBER_ID_REQUIRED: "MEMBER_ID_REQUIRED",
  UNKNOWN_MEMBER: "UNKNOWN_MEMBER_ID",
  ILLEGAL_GENERATION: "ILLEGAL_GENERATION",
  REBALANCE_IN_PROGRESS: "REBALANCE_IN_PROGRESS",
  INCONSISTENT_GROUP_PROTOCOL: "INCONSISTENT_GROUP_PROTOCOL",
  INVALID_SESSION_TIMEOUT: "INVALID_SESSION_TIMEOUT",
  GROUP_MAX_SIZE_REACHED: "GROUP_MAX_SIZE_REACHED",
  FENCED_INSTANCE_ID: "FENCED_INSTANCE_ID",
  FENCED_MEMBER_EPOCH: "FENCED_MEMBER_EPOCH",
  TOPIC_ACCESS_DENIED: "TOPIC_AUTHORIZATION_FAILED",
  STALE_MEMBER_EPOCH: "STALE_MEMBER_EPOCH",
  UNRELEASED_INSTANCE_ID: "UNRELEASED_INSTANCE_ID",
  UNSUPPORTED_ASSIGNOR: "UNSUPPORTED_ASSIGNOR",
  INVALID_REGULAR_EXPRESSION: "INVALID_REGULAR_EXPRESSION",
  INVALID_REQUEST: "INVALID_REQUEST",
  GROUP_NOT_FOUND: "GROUP_ID_NOT_FOUND",
  UNKNOWN_TOPIC_OR_PARTITION: "UNKNOWN_TOPIC_OR_PARTITION",
  OFFSET_METADATA_TOO_LARGE: "OFFSET_METADATA_TOO_LARGE",
  OFFSET_OUT_OF_RANGE: "OFFSET_OUT_OF_RANGE",
  GROUP_SUBSCRIBED_TO_TOPIC: "GROUP_SUBSCRIBED_TO_TOPIC",
};

/** Kafka's error code for a refusal by a group's coordinator. */
export function groupErrorOf(code: keyof typeof GROUP_ERRORS): number {
  return KAFKA_ERRORS[GROUP_ERRORS[code]];
}

/** Transient errors of a broker that is still the coordinator. */
const BUSY_COORDINATOR: ReadonlySet<ErrorCode> = new Set([
  "REQUEST_TIMED_OUT",
  "THROTTLED",
  "STORAGE_FULL",
]);

/**
 * Kafka's error code for a failed call to a coordinator. A broker that starts, hands over
 * or has handed over answers NOT_COORDINATOR, whether it knows the coordinator or not: kafkajs
 * looks for the coordinator again after that, but crashes after COORDINATOR_NOT_AVAILABLE.
 */
export function coordinatorErrorOf(error: unknown, call: { readonly logger: Logger }): number {
  if (!isTransient(error)) return kafkaErrorOf(error, call);
  const isStillHere = BUSY_COORDINATOR.has(error.code);
  return KAFKA_ERRORS[isStillHere ? "COORDINATOR_NOT_AVAILABLE" : "NOT_COORDINATOR"];
}

/**
 * Kafka's error code for a failed FindCoordinator, ListGroups or ListTransactions. Any broker
 * answers these, so clients do not retry them after NOT_COORDINATOR.
 */
export function groupSearchErrorOf(error: unknown, call: { readonly logger: Logger }): number {
  return isTransient(error) ? KAFKA_ERRORS.COORDINATOR_NOT_AVAILABLE : kafkaErrorOf(error, call);
}

function isTransient(error: unknown): error is CodedError {
  return CodedError.is(error) && (error.retriable || error.code === "ABORTED");
}
