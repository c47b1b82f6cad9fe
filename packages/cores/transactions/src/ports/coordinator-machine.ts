import type { TransactionRecord } from "../core/records.ts";
import type { TransactionCommand, TransactionResponse } from "../core/transaction-command.ts";
import type { TransactionsState } from "../core/transactions-state.ts";

/** One replica of the replicated state machine that runs the core. */
export interface CoordinatorMachine {
  /** The applied state. */
  readonly state: TransactionsState;
  readonly role: { readonly role: string; readonly term: number };
  /**
   * Resolves, or rejects with the refusal, once all that the command has seen is applied, and a
   * quorum has stored its records or confirmed the leader.
   */
  submit(command: TransactionCommand): Promise<TransactionResponse>;
  /** The state with all that was committed before the call, confirmed by a quorum. */
  read(): Promise<TransactionsState>;
  /** Calls back after records were applied, and before their commands are answered. */
  onChange(
    listener: (change: { readonly records: readonly TransactionRecord[] | undefined }) => void,
  ): unknown;
  onRoleChange(listener: () => void): unknown;
}
