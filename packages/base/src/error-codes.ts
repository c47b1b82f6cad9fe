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
  INVALID_CONFIG: no("A configuration name is unknown or its value is not allowed."),
  UNSUPPORTED_VERSION: no(
    "The other side speaks another version, or the cluster's feature level is too low.",
  ),
  REQUEST_TIMED_OUT: unsure(true, "No answer came in time."),
  THROTTLED: again("A limit is reached; the same request may pass a little later."),
  CLOSED: no("The client, producer or consumer was closed."),
  ABORTED: no("The caller's signal aborted the call."),
  INTERNAL: unsure(false, "A bug; the broker's log has the details."),
  // Topics and cluster
  INVALID_TOPIC: no(
    "A topic name is empty, too long, has characters that are not allowed, or differs from another " +
      "topic's only in dots and underscores.",
  ),
  TOPIC_ALREADY_EXISTS: no("A topic of that name exists."),
  UNKNOWN_TOPIC_OR_PARTITION: again("The topic or partition does not exist (here, yet)."),
  INVALID_PARTITIONS: no("The number of partitions is not allowed; it can only grow."),
  INVALID_REPLICATION_FACTOR: no("More replicas are asked for than there are brokers."),
  INVALID_REPLICA_ASSIGNMENT: no("The brokers that are named for a new partition cannot hold it."),
  UNKNOWN_BROKER: no("The cluster has no broker with that id."),
  REASSIGNMENT_IN_PROGRESS: no("The replicas of the partition are being changed already."),
  NOT_CONTROLLER: again("Another broker is the controller now."),
  CONTROLLER_NOT_AVAILABLE: again("The cluster has no controller right now."),
  CLUSTER_NOT_FORMED: again("The brokers have not formed their cluster yet."),
  CLUSTER_ID_MISMATCH: no("The other side belongs to another cluster."),
  BROKER_NOT_AVAILABLE: again("No broker could be reached."),
  // Produce
  NOT_LEADER: again("Another broker leads the partition now."),
  LEADER_NOT_AVAILABLE: again("The partition has no leader right now."),
  NOT_ENOUGH_REPLICAS: again("Too few replicas are in reach to store the record safely."),
  OUTCOME_UNKNOWN: unsure(
    true,
    "Leadership moved while the record was in flight; only an idempotent retry is safe.",
  ),
  MESSAGE_TOO_LARGE: no("A batch is larger than max.message.bytes."),
  CORRUPT_BATCH: no("A record batch fails its checksum, count or magic."),
  UNSUPPORTED_COMPRESSION: no("The batch is compressed by a codec that is not supported."),
  OUT_OF_ORDER_SEQUENCE: no("A batch of an idempotent producer skips a sequence number."),
  INVALID_PRODUCER_EPOCH: no("A newer instance of this producer has taken over."),
  WRONG_EXPECTED_OFFSET: no("The partition does not end at the expected offset."),
  STORAGE_FULL: again("The broker's disk is at its reserve."),
  STORAGE_DAMAGED: again(
    "Stored bytes are missing or fail their checksum, or the archive cannot be read now.",
  ),
  BUFFER_FULL: again("The producer's memory is full and stayed so for maxBlockMs."),
  // Fetch
  OFFSET_OUT_OF_RANGE: no("The offset is outside the partition; the error has the valid range."),
  OFFSET_NOT_AVAILABLE: again("The new leader cannot confirm the partition's end yet."),
  FENCED_LEADER_EPOCH: again("The client's leader epoch is older than the broker's."),
  UNKNOWN_LEADER_EPOCH: again("The client's leader epoch is newer than the broker's."),
  // Groups
  INVALID_GROUP_ID: no("A group name is empty, too long or has characters that are not allowed."),
  GROUP_NOT_FOUND: no("The group does not exist."),
  GROUP_NOT_EMPTY: no("The group has members."),
  UNKNOWN_MEMBER: no("The group does not know this member; it must join again."),
  FENCED_MEMBER_EPOCH: no("The member's epoch is stale; it must join again."),
  FENCED_INSTANCE_ID: no("Another consumer has joined the group under this one's static name."),
  NOT_COORDINATOR: again("Another broker coordinates the group or transaction now."),
  COORDINATOR_NOT_AVAILABLE: again("The group or transaction has no coordinator right now."),
  // Transactions
  TRANSACTION_ABORTED: no("The transaction was aborted: none of its records or offsets count."),
  PRODUCER_FENCED: no("A newer producer with the same transactional id has taken over."),
  TRANSACTION_NOT_FOUND: no("The transactional id is unknown, or belongs to another producer."),
  INVALID_TRANSACTION_STATE: no("A write is outside its transaction, or an end contradicts it."),
  INVALID_TRANSACTION_TIMEOUT: no("The timeout is above transaction.max.timeout.ms."),
  TRANSACTION_LIMIT: no("A transaction has too many partitions, or there are too many of them."),
  CONCURRENT_TRANSACTIONS: again("The producer's last transaction has not ended everywhere yet."),
  // Streams and message ids
  WRONG_EXPECTED_REVISION: no("The key's newest record is not the expected one."),
  WRONG_PARTITION: no("The topic has a key index, and the key belongs to another partition."),
  INDEX_NOT_READY: again("The partition's index has not caught up with its log."),
  MESSAGE_ID_CONFLICT: no("Some message ids of an append are stored already, or one is repeated."),
  // Queues
  QUEUE_NOT_FOUND: no("The queue does not exist."),
  QUEUE_ALREADY_EXISTS: no("A queue of that name exists."),
  QUEUE_FULL: no("A queue holds hold.max.bytes beyond retention; the error names the job."),
  LOCK_LOST: no("The job's lock has ended; another worker may have the job."),
  // Access
  AUTHENTICATION_FAILED: no("The client has not logged in, or its credentials are wrong or void."),
  ACCESS_DENIED: no("The user lacks the right that the error names."),
  USER_NOT_FOUND: no("The user does not exist."),
  USER_ALREADY_EXISTS: no("A user of that name exists."),
  TOKEN_NOT_FOUND: no("No token has that id."),
  LAST_ADMINISTRATOR: no("The change would leave no administrator who can log in."),
  // Local set-up
  ADDRESS_IN_USE: no("The port is taken by another process."),
  DIRECTORY_IN_USE: no("Another process has the data directory open."),
  DIRECTORY_UNUSABLE: no("The data directory cannot be created, read or written."),
  SERDE_FAILED: no(
    "A key or value could not be serialized or deserialized, or a stream could not read back an event that it was to append.",
  ),
} satisfies Record<string, ErrorTraits>;

/** One of the codes above. */
export type ErrorCode = keyof typeof ERROR_CODES;

export function isErrorCode(text: string): text is ErrorCode {
  return Object.hasOwn(ERROR_CODES, text);
}
