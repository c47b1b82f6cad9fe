/**
 * The complete list of errors that cross a public boundary. The meaning of a code never changes;
 * messages may. Names follow Kafka's where Kafka has one.
 *
 * `retriable`: the same call may succeed later or at another broker. `outcome`: whether the failed
 * call may have taken effect.
 */
interface ErrorTraits {
  readonly retriable: boolean;
  readonly outcome: "none" | "unknown";
  readonly meaning: string;
}

/** The call had no effect and would fail again. */
function no(meaning: string): ErrorTraits {
  return { retriable: false, outcome: "none", meaning };
}

/** The call had no effect and may succeed later or at another broker. */
function again(meaning: string): ErrorTraits {
  return { retriable: true, outcome: "none", meaning };
}

/** The call may have taken effect. */
function unsure(retriable: boolean, meaning: string): ErrorTraits {
  return { retriable, outcome: "unknown", meaning };
}

export const ERROR_CODES = {
  // Requests
  INVALID_REQUEST: no("A field of the request is missing, malformed or out of range."),
  INVALID_CONFIG: no("An option or setting is unknown, or has an invalid value."),
  UNSUPPORTED_VERSION: no(
    "The broker does not support this call, or the cluster's feature level is too low.",
  ),
  REQUEST_TIMED_OUT: unsure(
    true,
    "No response arrived in time, or a handler exceeded its timeout.",
  ),
  THROTTLED: again("A quota or limit was reached. Try again a little later."),
  STATE_CHANGED: no(
    "The offsets or settings that a change was planned from have changed since. Plan it again.",
  ),
  CLOSED: no("The client, producer or consumer has been closed."),
  ABORTED: no("The caller's signal aborted the call."),
  INTERNAL: unsure(
    false,
    "An unexpected error, probably a bug. Look in the broker's log for details.",
  ),
  // Topics and cluster
  INVALID_TOPIC: no(
    "The topic name is empty, too long or has invalid characters, or it differs from an " +
      "existing name only in dots and underscores.",
  ),
  TOPIC_ALREADY_EXISTS: no("A topic with this name already exists."),
  UNKNOWN_TOPIC_OR_PARTITION: again(
    "The topic or partition does not exist, or this broker has not learned of it yet.",
  ),
  INVALID_PARTITIONS: no("The number of partitions is invalid. It can only be increased."),
  INVALID_REPLICATION_FACTOR: no("The replication factor is higher than the number of brokers."),
  INVALID_REPLICA_ASSIGNMENT: no("The brokers chosen for a new partition cannot hold it."),
  UNKNOWN_BROKER: no("The cluster has no broker with that id."),
  REASSIGNMENT_IN_PROGRESS: no("The partition's replicas are already being moved."),
  NOT_CONTROLLER: again("Another broker is the controller now."),
  CONTROLLER_NOT_AVAILABLE: again("The cluster has no controller right now."),
  CLUSTER_NOT_FORMED: again("The brokers have not formed their cluster yet."),
  CLUSTER_ID_MISMATCH: no("The broker belongs to a different cluster."),
  BROKER_NOT_AVAILABLE: again("No broker could be reached."),
  // Produce
  NOT_LEADER: again("Another broker leads the partition now."),
  LEADER_NOT_AVAILABLE: again("The partition has no leader right now."),
  NOT_ENOUGH_REPLICAS: again("Too few replicas are reachable to store the record safely."),
  OUTCOME_UNKNOWN: unsure(
    true,
    "The write or commit may have succeeded, for example because the leader changed while it " +
      "was in flight. Only an idempotent retry is safe.",
  ),
  MESSAGE_TOO_LARGE: no("A record or batch exceeds a size limit, such as max.message.bytes."),
  CORRUPT_BATCH: no("A record batch has a wrong checksum, record count or format version."),
  UNSUPPORTED_COMPRESSION: no("The compression codec is not supported."),
  OUT_OF_ORDER_SEQUENCE: no("A batch of an idempotent producer skipped a sequence number."),
  INVALID_PRODUCER_EPOCH: no("A newer instance of this producer has taken over."),
  WRONG_EXPECTED_OFFSET: no("The partition does not end at the expected offset."),
  STORAGE_FULL: again("The broker's free disk space has fallen to disk.reserve.bytes."),
  STORAGE_DAMAGED: again(
    "Stored data is missing or corrupt, or tiered storage cannot be read right now.",
  ),
  BUFFER_FULL: again("The producer's buffer stayed full for maxBlockMs. The message says why."),
  // Fetch
  OFFSET_OUT_OF_RANGE: no(
    "The offset is outside the partition. The error contains the valid range.",
  ),
  OFFSET_NOT_AVAILABLE: again(
    "The partition's end is not confirmed yet, after an election or during a restore.",
  ),
  FENCED_LEADER_EPOCH: again("The client's leader epoch is older than the broker's."),
  UNKNOWN_LEADER_EPOCH: again("The client's leader epoch is newer than the broker's."),
  // Groups
  INVALID_GROUP_ID: no("The group name is empty, too long or has invalid characters."),
  GROUP_NOT_FOUND: no("The group does not exist."),
  GROUP_NOT_EMPTY: no("The group still has members. Stop its consumers first."),
  UNKNOWN_MEMBER: no("The consumer is no longer a member of the group, and must rejoin."),
  FENCED_MEMBER_EPOCH: no("The consumer's membership is out of date, and it must rejoin."),
  FENCED_INSTANCE_ID: no("Another consumer has joined the group with the same instanceId."),
  NOT_COORDINATOR: again("Another broker coordinates the group or transaction now."),
  COORDINATOR_NOT_AVAILABLE: again("The group or transaction has no coordinator right now."),
  // Transactions
  TRANSACTION_ABORTED: no(
    "The transaction was aborted, so its records and offsets were discarded.",
  ),
  PRODUCER_FENCED: no("A newer producer with the same transactional id has taken over."),
  TRANSACTION_NOT_FOUND: no("The transactional id is unknown, or belongs to another producer."),
  INVALID_TRANSACTION_STATE: no(
    "A write arrived outside its transaction, or a commit or abort contradicts the " +
      "transaction's state.",
  ),
  INVALID_TRANSACTION_TIMEOUT: no("The timeout is above transaction.max.timeout.ms."),
  TRANSACTION_LIMIT: no(
    "A transaction has too many partitions, or there are too many transactions.",
  ),
  CONCURRENT_TRANSACTIONS: again("The producer's previous transaction has not finished yet."),
  // Streams and message ids
  WRONG_EXPECTED_REVISION: no(
    "The optimistic concurrency check failed: the entity is not at the expected revision.",
  ),
  WRONG_PARTITION: no("The topic has a key index, and the key belongs to another partition."),
  INDEX_NOT_READY: again("The partition's index is still being built or catching up."),
  MESSAGE_ID_CONFLICT: no(
    "Only some of an append's message ids are duplicates, or the append repeats an id.",
  ),
  // Queues
  QUEUE_NOT_FOUND: no("The queue does not exist."),
  QUEUE_ALREADY_EXISTS: no("A queue with this name already exists."),
  QUEUE_FULL: no(
    "Unfinished jobs keep more than hold.max.bytes from being deleted. The error names the job " +
      "that is in the way.",
  ),
  LOCK_LOST: no("The job's lock has expired or ended, and another worker may have the job."),
  JOB_FAILED: no("The job has ended without success. `details.outcome` says how."),
  RESULT_NOT_AVAILABLE: no(
    "The job's result has expired, was erased or could not be kept, or its outcome is unknown.",
  ),
  // Access
  AUTHENTICATION_FAILED: no(
    "The client sent no credentials, or they are wrong, expired or revoked.",
  ),
  ACCESS_DENIED: no("The user does not have the permission that the error names."),
  USER_NOT_FOUND: no("The user does not exist."),
  USER_ALREADY_EXISTS: no("A user with this name already exists."),
  TOKEN_NOT_FOUND: no("No token has that id."),
  LAST_ADMINISTRATOR: no("The change would leave no administrator who can authenticate."),
  // Local set-up
  ADDRESS_IN_USE: no("The port is taken by another process."),
  DIRECTORY_IN_USE: no("Another process has the data directory open."),
  DIRECTORY_UNUSABLE: no("The data directory cannot be created, read or written."),
  SERDE_FAILED: no(
    "A key or value could not be serialized or deserialized, or an event stream could not read " +
      "back an event before appending it.",
  ),
} satisfies Record<string, ErrorTraits>;

/** The code of a `CodedError`. The meaning of a code never changes. */
export type ErrorCode = keyof typeof ERROR_CODES;

export function isErrorCode(text: string): text is ErrorCode {
  return Object.hasOwn(ERROR_CODES, text);
}
