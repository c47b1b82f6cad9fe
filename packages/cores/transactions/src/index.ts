export { unknownId } from "./core/commands/refusals.ts";
export { handleTransactionCommand } from "./core/handle-command.ts";
export { TRANSACTION_LIMITS, type TransactionLimits } from "./core/limits.ts";
export { coordinatorOfProducer } from "./core/producer-id.ts";
export type { TransactionRecord } from "./core/records.ts";
export { recoveryRecords } from "./core/recovery.ts";
export { replayTransactions } from "./core/replay.ts";
export type { TransactionCommand, TransactionResponse } from "./core/transaction-command.ts";
export * from "./core/transaction-status.ts";
export { transactionsFormat } from "./core/transactions-format.ts";
export {
  END_REASONS,
  type EndReason,
  emptyTransactions,
  type TransactionalProducer,
  type TransactionsState,
} from "./core/transactions-state.ts";
export { TransactionDriver } from "./io/transaction-driver.ts";
export {
  type AskCoordinator,
  outsideTransaction,
  Participant,
  type ParticipantHost,
} from "./io/participant.ts";
