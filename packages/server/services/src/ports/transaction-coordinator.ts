import type { BrokerId } from "@stratalog/base";
import type { NamedPartitions } from "@stratalog/groups";
import type {
  TransactionOutcome,
  TransactionPhase,
  TransactionWriter,
} from "@stratalog/transactions";

/** A request of one instance of a transactional producer. */
export interface WriterRequest extends TransactionWriter {
  readonly transactionalId: string;
}

/** Starts a new instance of a producer, or raises the epoch of a running one. */
export interface WriterInit {
  readonly transactionalId: string;
  /** Time from the first `add` until a transaction is aborted. */
  readonly timeoutMs: number;
  /** What the caller was so far. It is PRODUCER_FENCED if another instance has begun since. */
  readonly previous?: Pick<TransactionWriter, "producerId" | "epoch"> | undefined;
}

/** Commits or aborts a transaction. */
export interface WriterEnd extends WriterRequest {
  readonly outcome: TransactionOutcome;
  /** Gives the next transaction a new epoch (KIP-890). An empty one can then be aborted. */
  readonly raisesEpoch?: boolean;
}

/** A producer as its coordinator knows it. */
export interface TransactionDetails {
  readonly transactionalId: string;
  readonly producerId: number;
  readonly epoch: number;
  readonly timeoutMs: number;
  readonly phase: TransactionPhase;
  /** Of the last transaction that has ended. */
  readonly lastOutcome: TransactionOutcome | undefined;
  /** Wall clock; undefined while idle. */
  readonly openedAtMs: number | undefined;
  /** The participants. A group takes part through its partition of the groups' topic. */
  readonly partitions: readonly NamedPartitions[];
  /** Whether topics were left out because the caller may not describe them. */
  readonly hasHiddenTopics?: boolean;
}

/**
 * Transactions as services use them. A call about an id that another broker coordinates fails with
 * NOT_COORDINATOR, with that broker's id in `leaderId` if known. Any call about a writer may fail
 * with TRANSACTION_NOT_FOUND (the id is unknown, or has another producer id), PRODUCER_FENCED (a
 * newer instance has begun) or TRANSACTION_ABORTED (by its timeout or an operator; `init` with
 * `previous` goes on). Every refusal is confirmed by a quorum.
 */
export interface TransactionCoordinator {
  /** Creates the transactions' topic on first use. */
  findCoordinator(
    transactionalId: string,
    options: { readonly timeoutMs: number },
  ): Promise<BrokerId>;
  /** Since when this broker coordinates the id, by the monotonic clock. */
  leadingSinceMs(transactionalId: string): number;
  /**
   * Aborts what the id has open, waits until that has ended, and raises the epoch. `number` is that
   * of the next transaction; each further one has the next.
   */
  init(request: WriterInit): Promise<TransactionWriter & { readonly number: number }>;
  /**
   * Opens the transaction, and lists participants. Waits a few seconds for the last transaction to
   * end, then fails with CONCURRENT_TRANSACTIONS.
   */
  add(
    request: WriterRequest & {
      readonly partitions: readonly NamedPartitions[];
      readonly groupIds: readonly string[];
    },
  ): Promise<void>;
  /**
   * Stores the decision. Resolves when all participants have ended, or after a second. A repeat is
   * answered like the first call; the other outcome fails with INVALID_TRANSACTION_STATE. With
   * `raisesEpoch` it resolves with the caller's next instance, unless that was fenced since.
   */
  end(request: WriterEnd): Promise<TransactionWriter | undefined>;
  /**
   * Does what the timeout would, now. Resolves with whether a transaction was open. With
   * `openedAtMs`, one that was opened at another time does not count.
   */
  abort(transactionalId: string, openedAtMs?: number): Promise<boolean>;
  /** Forgets an idle id whose producer has closed. */
  forget(request: WriterRequest): Promise<void>;
  describe(transactionalId: string): Promise<TransactionDetails>;
  /** The ids that this broker coordinates, sorted. */
  list(): Promise<readonly TransactionDetails[]>;
}
