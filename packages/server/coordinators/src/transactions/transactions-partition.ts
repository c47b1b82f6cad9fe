import { slowestWallMs } from "@stratalog/base";
import type { ReplicatedStateMachine, StoredForms } from "@stratalog/state-machine";
import {
  TransactionDriver,
  type EndReason,
  emptyTransactions,
  handleTransactionCommand,
  replayTransactions,
  type TransactionCommand,
  type TransactionLimits,
  type TransactionRecord,
  type TransactionResponse,
  type TransactionsState,
  TRANSACTION_LIMITS,
  transactionsFormat,
} from "@stratalog/transactions";
import type { CoordinatorReplica, ReplicaOpening } from "../host/coordinator-kind.ts";

/** The part of a broker's settings that transactions read. */
export interface TransactionsSettings {
  readonly transactions: {
    /** Partitions of the transactions' topic, fixed when it is created. */
    readonly partitionCount: number;
    readonly limits: Partial<TransactionLimits>;
    /** Called for each transaction that a coordinator on this broker decides. */
    readonly onDecided?: (reason: EndReason) => void;
  };
}

/** One partition of the transactions' topic on this broker. */
export interface TransactionsPartition extends CoordinatorReplica {
  readonly machine: ReplicatedStateMachine<
    TransactionsState,
    TransactionCommand,
    TransactionRecord,
    TransactionResponse
  >;
  readonly driver: TransactionDriver;
}

/** What it takes to read and write a coordinator's log. */
export const TRANSACTIONS_FORMS: StoredForms<TransactionsState, TransactionRecord> = {
  name: "transactions",
  initialState: emptyTransactions,
  replay: replayTransactions,
  ...transactionsFormat,
};

export async function openTransactionsPartition(
  opening: ReplicaOpening<TransactionsSettings>,
): Promise<TransactionsPartition> {
  const { partition, partitionCount, context, settings } = opening;
  const { clock, timers, logger, transactions: link } = context;
  const slowestMs = (windowMs: number): number => slowestWallMs(clock, windowMs);
  const { onDecided } = settings.transactions;
  const limits = { ...TRANSACTION_LIMITS, ...settings.transactions.limits };
  const machine: TransactionsPartition["machine"] = await opening.openMachine({
    ...TRANSACTIONS_FORMS,
    name: `coordinator ${partition} of transactions`,
    handle: (state, command, { nowMs }) =>
      handleTransactionCommand(state, command, {
        nowMs,
        slowestMs,
        limits,
        partition,
        partitionCount,
      }),
  });
  const calls = { announce: link.announce.bind(link), settle: link.settle.bind(link) };
  const driver = new TransactionDriver({ machine, ...calls, clock, timers, logger, onDecided });
  return { machine, driver, stop: () => driver.stop() };
}
