/** An idle producer has no transaction. The last two phases end when every participant has ended. */
export const TRANSACTION_PHASES = ["idle", "open", "committing", "aborting"] as const;

export type TransactionPhase = (typeof TRANSACTION_PHASES)[number];

export type TransactionOutcome = "committed" | "aborted";

/** One instance of a transactional producer. A later instance has a higher epoch. */
export interface TransactionWriter {
  readonly producerId: number;
  readonly epoch: number;
  /** Which transaction the request belongs to. Batches and Kafka's requests do not say. */
  readonly number?: number | undefined;
  /** The id that the caller has a right on. The write is refused if the producer has another. */
  readonly transactionalId?: string | undefined;
  /** The write itself adds its participant to the transaction (KIP-890). Needs `transactionalId`. */
  readonly joins?: boolean | undefined;
}

/** The instance whose transaction a participant asks to be added to. */
export interface Joiner {
  readonly transactionalId: string;
  readonly epoch: number;
}

/** What a coordinator tells a participant about a producer. */
export interface TransactionStatus {
  readonly transactionalId: string;
  readonly phase: TransactionPhase;
  readonly epoch: number;
  /** Counts the producer's transactions. */
  readonly number: number;
  /** Whether the asker takes part in the transaction. */
  readonly isListed: boolean;
  /** Wall clock of the coordinator when the transaction was opened. */
  readonly openedAtMs: number;
}
