import type { TopicPartition } from "../core/topic-partition.ts";
import type { AdminCallOptions, HoldingTransaction } from "./admin-types.ts";

/** A transactional id and its current transaction. */
export interface TransactionSummary {
  /** The transactional id. For a producer that has not set one, it is `unnamed-UUID@USER`. */
  readonly transactionalId: string;
  /**
   * "idle", "open", "committing" or "aborting". The last two continue until every partition has the
   * outcome.
   */
  readonly state: string;
  /** The numeric id that the cluster gave the producer. */
  readonly producerId: number;
  /** The epoch of the producer's latest instance. */
  readonly epoch: number;
  /** How long a transaction may stay open, in milliseconds. */
  readonly timeoutMs: number;
  /** When the transaction began, in milliseconds since 1970, or undefined if the id is idle. */
  readonly openedAtMs: number | undefined;
  /** The outcome of the last transaction that ended. */
  readonly lastOutcome: "committed" | "aborted" | undefined;
  /** The number of partitions in the transaction. */
  readonly partitionCount: number;
  /** The id of the broker that coordinates the transaction. */
  readonly coordinator: number;
  /**
   * True if the transaction also writes to topics that the user may not describe. Their partitions
   * are neither counted nor listed.
   */
  readonly hasHiddenTopics?: boolean;
}

/** A transactional id, with the partitions of its current transaction. */
export interface TransactionDescription extends TransactionSummary {
  /** The partitions in the transaction. A consumer group appears as its partition of `__groups`. */
  readonly partitions: readonly TopicPartition[];
}

/** Options of `listTransactions`. */
export interface ListTransactionsOptions extends AdminCallOptions {
  /** Lists only the ids that start with this prefix. */
  readonly prefix?: string;
  /** Also lists ids that currently have no transaction. Default: false. */
  readonly includeIdle?: boolean;
}

/** Where a partition ends for its readers. */
export interface PartitionEnds extends TopicPartition {
  /** The offset that the next record will get. */
  readonly endOffset: bigint;
  /** The offset up to which readers of committed records can read. */
  readonly stableOffset: bigint;
  /** The open transaction that keeps `stableOffset` below `endOffset`, if there is one. */
  readonly heldBy: HoldingTransaction | undefined;
  /** True if the partition may contain records of aborted transactions, which readers skip. */
  readonly hasAborted: boolean;
}

/** Options of `describeEnds`. */
export interface DescribeEndsOptions extends AdminCallOptions {
  /** The partitions to describe. Default: all. */
  readonly partitions?: readonly number[];
}
