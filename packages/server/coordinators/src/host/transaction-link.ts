import type { Joiner, TransactionStatus } from "@stratalog/transactions";

/**
 * A broker's way between the coordinators of transactions and their participants, which are named by
 * their Raft group. `ask` and `settle` reject within a few seconds when they get no answer.
 */
export interface TransactionLink {
  /** Asks a producer's coordinator. Undefined: a quorum confirms that it has no such producer. */
  ask(
    participant: number,
    producerId: number,
    joiner?: Joiner,
  ): Promise<TransactionStatus | undefined>;
  /** Tells a participant's leader that an open transaction lists it. The message may be lost. */
  announce(participant: number, producerId: number, opened: TransactionStatus): void;
  /** Tells a participant's leader of a decision. Resolves when it has ended, or its topic is deleted. */
  settle(participant: number, producerId: number, decided: TransactionStatus): Promise<void>;
}
