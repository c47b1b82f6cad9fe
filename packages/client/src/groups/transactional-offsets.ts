import type { CommitTransactionOffsetsRequest, Input } from "@stratalog/protocol";
import type { Cluster } from "../connection/cluster.ts";
import type { LinkLimits } from "../connection/coordinator-link.ts";
import type { ConsumedRecord } from "../core/consumed-record.ts";
import type { TopicPartition } from "../core/topic-partition.ts";
import type { OffsetCommit } from "./consumer-options.ts";
import type { TransactionAttempt } from "./core/transaction-attempt.ts";

/**
 * What to commit: a record together with all earlier ones in its partition, or a list of offsets.
 */
export type OffsetsToCommit = ConsumedRecord<unknown, unknown> | readonly OffsetCommit[];

/** The side of a consumer that a transaction commits offsets for. */
export interface OffsetOwner {
  readonly cluster: Cluster;
  readonly groupId: string;
  /** Keeps the consumer's partitions from moving until `ended` resolves. */
  hold(ended: Promise<void>): void;
  /** Stores offsets that count once the writer's transaction commits. */
  commitPending(
    claim: OffsetClaim,
    writer: Input<CommitTransactionOffsetsRequest>["writer"],
    limits: LinkLimits,
  ): Promise<void>;
}

/** The offset of a partition's next record. */
export type ClaimedOffset = TopicPartition & { readonly offset: number };

/** Offsets to commit, with the member that owned their partitions when they were read. */
export interface OffsetClaim {
  readonly owner: OffsetOwner;
  readonly member: { readonly memberId?: string; readonly memberEpoch?: number };
  readonly offsets: readonly ClaimedOffset[];
  /** Called when a transaction takes the claim. Rejects if that transaction is a wrong repeat. */
  join?(attempt: TransactionAttempt, signal: AbortSignal): Promise<void>;
  /** Throws when the offsets no longer hold, as when the consumer has lost a partition. */
  check(): void;
  onEnded(outcome: KnownOutcome): void;
}

/** How a transaction has ended, as far as its producer knows. */
export type KnownOutcome = "committed" | "aborted" | "unknown";
