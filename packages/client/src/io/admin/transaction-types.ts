import type { TopicPartition } from "../../core/topic-partition.ts";
import type { AdminCallOptions, HoldingTransaction } from "./admin-types.ts";

/** A transactional id and its present transaction. */
export interface TransactionSummary {
  /** A producer without a name has `unnamed-UUID@USER`. */
  readonly transactionalId: string;
  /** "idle", "open", "committing" or "aborting". The last two end when every partition has ended. */
  readonly state: string;
  readonly producerId: number;
  /** Epoch of the producer's latest instance. */
  readonly epoch: number;
  /** How long a transaction may stay open. */
  readonly timeoutMs: number;
  /** When the transaction was opened, in milliseconds since 1970; undefined while idle. */
  readonly openedAtMs: number | undefined;
  /** Of the last transaction that has ended. */
  readonly lastOutcome: "committed" | "aborted" | undefined;
  /** Number of partitions that take part. */
  readonly partitionCount: number;
  /** Broker that coordinates it. */
  readonly coordinator: number;
}

/** Everything about a transactional id. */
export interface TransactionDescription extends TransactionSummary {
  /** The partitions that take part. A group takes part through its partition of `__groups`. */
  readonly partitions: readonly TopicPartition[];
}

/** Options of `listTransactions`. */
export interface ListTransactionsOptions extends AdminCallOptions {
  /** Only ids that begin with this. */
  readonly prefix?: string;
  /** Also the ids that have no transaction at the moment. Default false. */
  readonly includeIdle?: boolean;
}

/** Where a partition ends for its readers. */
export interface PartitionEnds extends TopicPartition {
  /** Offset that the next record takes. */
  readonly endOffset: bigint;
  /** Readers of committed records get this far. */
  readonly stableOffset: bigint;
  /** Present while `stableOffset` is below `endOffset`. */
  readonly heldBy: HoldingTransaction | undefined;
  /** Whether some offsets may belong to aborted transactions, which readers skip. */
  readonly hasAborted: boolean;
}

/** Options of `describeEnds`. */
export interface DescribeEndsOptions extends AdminCallOptions {
  /** Default: all. */
  readonly partitions?: readonly number[];
}
