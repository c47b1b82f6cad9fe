import { changeOptions } from "../../core/options/call-options.ts";
import type { OptionSetOf } from "../../core/options/option-check.ts";
import { numberFrom, orLeftOut } from "../../core/options/option-kind.ts";

/** Options of `Producer.transaction`. */
export interface TransactionOptions {
  /** Aborts the transaction, unless it has asked to commit. */
  readonly signal?: AbortSignal;
  /**
   * Milliseconds from the call, including the wait for earlier transactions, until a transaction
   * that has not asked to commit is aborted. Default: the producer's `transactionTimeoutMs`, which
   * counts from the start of the function.
   */
  readonly timeoutMs?: number;
}

/** Options of `Producer.initTransactions`. */
export interface InitTransactionsOptions {
  /** Ends the wait with ABORTED. */
  readonly signal?: AbortSignal;
  /** Milliseconds until the call gives up. Default: the client's `requestTimeoutMs`. */
  readonly timeoutMs?: number;
}

const TIMEOUT = orLeftOut(numberFrom(1, 2 ** 31 - 1));

function withTimeout(owner: string): OptionSetOf<TransactionOptions> {
  const set = changeOptions(owner);
  const otherWords = ["timeout", "transactionTimeout", "transactionTimeoutMs"];
  const hints = { transactionalId: "pass it to log.producer" };
  return {
    ...set,
    rules: { ...set.rules, timeoutMs: { kind: TIMEOUT, isNew: true, otherWords } },
    hints,
  };
}

/** The rules of the options of `transaction`. */
export const TRANSACTION_OPTIONS = withTimeout("transaction");
/** The rules of the options of `initTransactions`. */
export const INIT_TRANSACTIONS_OPTIONS: OptionSetOf<InitTransactionsOptions> =
  withTimeout("initTransactions");
