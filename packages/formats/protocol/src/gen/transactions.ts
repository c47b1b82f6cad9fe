// Generated from proto/stratalog/v1/transactions.proto by scripts/generate.ts.
// Do not edit; a test compares.
import type { UnaryMethod } from "../method.ts";
import type { CommitOffsetsRequest, CommitOffsetsResponse, FindCoordinatorResponse, TopicPartitions } from "./groups.ts";

/**
 * Transactions: records of several partitions and offsets of groups that count all or not at all.
 * A producer calls InitTransactions once. For each transaction it adds partitions and groups, sends
 * batches with its producer id, its epoch and the transactional bit to ProduceStream, waits for
 * their results, and ends the transaction.
 * 
 * Only the coordinator of a transactional id answers. Another broker relays the call there if it
 * can, and otherwise returns NOT_COORDINATOR with a hint. A call with a writer may fail with
 * PRODUCER_FENCED (a newer instance has begun), TRANSACTION_ABORTED (by its timeout or an operator)
 * or TRANSACTION_NOT_FOUND.
 */
export interface TransactionService {
  /**
   * Finds the broker that coordinates a transactional id. Any broker answers; the id need not exist.
   */
  readonly findTransactionCoordinator: UnaryMethod<FindTransactionCoordinatorRequest, FindCoordinatorResponse>;
  /**
   * Starts an instance of a producer: aborts what the id has open, and fences earlier instances.
   */
  readonly initTransactions: UnaryMethod<InitTransactionsRequest, InitTransactionsResponse>;
  /** Opens the transaction if need be, and adds partitions and groups: all of them or none. */
  readonly addToTransaction: UnaryMethod<AddToTransactionRequest, AddToTransactionResponse>;
  /**
   * Stores offsets that count once the transaction commits. The coordinator of the group answers,
   * not that of the transaction. The group must have been added.
   */
  readonly commitTransactionOffsets: UnaryMethod<CommitTransactionOffsetsRequest, CommitOffsetsResponse>;
  /**
   * Commits or aborts. A repeat is answered like the first call; the other outcome is refused with
   * INVALID_TRANSACTION_STATE.
   */
  readonly endTransaction: UnaryMethod<EndTransactionRequest, EndTransactionResponse>;
  /**
   * Forgets the unnamed id of a producer that is done and has nothing open. A named id stays, so
   * that it goes on fencing.
   */
  readonly closeTransactions: UnaryMethod<CloseTransactionsRequest, CloseTransactionsResponse>;
  /** Transactions that the answering broker coordinates. For all of them, ask every broker. */
  readonly listTransactions: UnaryMethod<ListTransactionsRequest, ListTransactionsResponse>;
  /** Describes one transactional id. */
  readonly describeTransaction: UnaryMethod<DescribeTransactionRequest, DescribeTransactionResponse>;
  /** Aborts the open transaction of an id, as its timeout would. */
  readonly abortTransaction: UnaryMethod<AbortTransactionRequest, AbortTransactionResponse>;
}

/** Requests the coordinator of a transactional id. */
export interface FindTransactionCoordinatorRequest {
  /** As in InitTransactionsRequest. */
  readonly transactionalId: string;
}

/** Starts an instance of a producer, or raises the epoch of a running one. */
export interface InitTransactionsRequest {
  /**
   * 1 to 249 characters, and no control characters. An id of the form "unnamed-" plus a lower-case
   * UUID needs no permission on transactions. The broker appends "@" and the caller's user to it,
   * so no other user can write with it.
   */
  readonly transactionalId: string;
  /**
   * Milliseconds from the first AddToTransaction until a transaction is aborted. 0: the default of
   * 10,000. Above the broker's `transaction.max.timeout.ms`: INVALID_TRANSACTION_TIMEOUT.
   */
  readonly timeoutMs: number;
  /**
   * The caller's identity so far, to continue after an abort or an unknown outcome. Fails with
   * PRODUCER_FENCED if another instance has started since. Absent: a new instance.
   */
  readonly previous: ProducerInstance | null;
}

/** One instance of a producer. */
export interface ProducerInstance {
  /** Its producer id. */
  readonly producerId: number;
  /** Its epoch, 0 to 32,767. */
  readonly epoch: number;
}

/** The new instance. */
export interface InitTransactionsResponse {
  /** The writer of its first transaction. Its sequences begin at 0 in every partition. */
  readonly writer: TransactionWriter | null;
}

/** Names one transaction of one instance of a producer. */
export interface TransactionWriter {
  /** The transactional id. */
  readonly transactionalId: string;
  /** The producer id, 2^52 or more. */
  readonly producerId: number;
  /** The epoch, 0 to 32,767. */
  readonly epoch: number;
  /**
   * Number of the transaction: one more after each that was opened and ended. It keeps a late
   * request from acting on the next transaction.
   */
  readonly number: number;
}

/** The participants to add to a transaction; at least one partition or group. */
export interface AddToTransactionRequest {
  /** The transaction. */
  readonly writer: TransactionWriter | null;
  /**
   * Partitions that will get batches. At most 10,000; TRANSACTION_LIMIT when the transaction would
   * have too many.
   */
  readonly partitions: readonly TopicPartitions[];
  /** Groups whose offsets will be committed. At most 1,000. */
  readonly groupIds: readonly string[];
}

/** They take part. */
export interface AddToTransactionResponse {
}

/** Offsets to commit with a transaction. */
export interface CommitTransactionOffsetsRequest {
  /** The transaction. */
  readonly writer: TransactionWriter | null;
  /** The group, its member and the offsets. */
  readonly commit: CommitOffsetsRequest | null;
}

/** How a transaction ends. */
export type TransactionOutcome =
  | "TRANSACTION_OUTCOME_UNSPECIFIED"
  | "TRANSACTION_OUTCOME_COMMITTED"
  | "TRANSACTION_OUTCOME_ABORTED";

/** Ends a transaction. */
export interface EndTransactionRequest {
  /** The transaction. */
  readonly writer: TransactionWriter | null;
  /** Required. */
  readonly outcome: TransactionOutcome;
}

/** The outcome is stored. The partitions have it too, unless one took more than a second. */
export interface EndTransactionResponse {
}

/** The producer to forget. */
export interface CloseTransactionsRequest {
  /** Its instance; the number is ignored. */
  readonly writer: TransactionWriter | null;
}

/** The id is forgotten, if it could be. */
export interface CloseTransactionsResponse {
}

/** Which transactions to list. */
export interface ListTransactionsRequest {
  /** Only ids that begin with this. Default empty: all. */
  readonly prefix: string;
  /** Includes the ids that have no transaction at the moment. Default false. */
  readonly includeIdle: boolean;
  /** Continues after the last response: its next_page_token. Empty: from the beginning. */
  readonly pageToken: string;
}

/** One page of at most 1,000 transactions. */
export interface ListTransactionsResponse {
  /** By id. */
  readonly transactions: readonly TransactionSummary[];
  /** Token of the next page; empty when this is the last. */
  readonly nextPageToken: string;
}

/** A transactional id and its present transaction. */
export interface TransactionSummary {
  /** The transactional id. */
  readonly transactionalId: string;
  /**
   * "idle", "open", "committing" or "aborting". The last two end when every partition has ended.
   */
  readonly state: string;
  /** The producer id. */
  readonly producerId: number;
  /** Epoch of the latest instance. */
  readonly epoch: number;
  /** Milliseconds that a transaction may stay open. */
  readonly timeoutMs: number;
  /** When the transaction was opened, in milliseconds since 1970; absent while idle. */
  readonly openedAtMs?: number;
  /** Of the last transaction that has ended; unspecified before the first. */
  readonly lastOutcome: TransactionOutcome;
  /** Number of partitions that take part, of those that the caller may describe. */
  readonly partitionCount: number;
  /** Number of the broker that coordinates it. */
  readonly coordinatorId: number;
  /** True if partitions were left out because the caller may not describe their topics. */
  readonly hasHiddenTopics: boolean;
}

/** The id to describe. */
export interface DescribeTransactionRequest {
  /** The transactional id; TRANSACTION_NOT_FOUND when there is none. */
  readonly transactionalId: string;
}

/** The id. */
export interface DescribeTransactionResponse {
  /** As in a list. */
  readonly transaction: TransactionSummary | null;
  /** The partitions that take part. A group takes part through its partition of "__groups". */
  readonly partitions: readonly TopicPartitions[];
}

/** The transaction to abort. */
export interface AbortTransactionRequest {
  /** The transactional id; TRANSACTION_NOT_FOUND when there is none. */
  readonly transactionalId: string;
  /**
   * Aborts only the transaction with this opened_at_ms of TransactionSummary, and no later one.
   * Absent: whichever is open.
   */
  readonly openedAtMs?: number;
}

/** Nothing of the id is open any more. */
export interface AbortTransactionResponse {
  /** False when no transaction was open, or its end was decided already. */
  readonly aborted: boolean;
}
