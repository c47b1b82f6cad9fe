import type { OptionSetOf } from "../core/options/option-check.ts";
import { numberFrom } from "../core/options/option-kind.ts";
import { sameAdvice } from "../core/options/mistakes.ts";
import { signalOptions } from "../core/options/call-options.ts";

/** Options of `Producer.transaction`. */
export interface TransactionOptions {
  /** Aborting this signal aborts the transaction, unless it has already started to commit. */
  readonly signal?: AbortSignal | undefined;
  /**
   * How long the transaction may take before it starts to commit, in milliseconds. After that, it
   * is aborted. The time counts from the call, so it includes waiting for earlier transactions.
   * Default: the producer's `transactionTimeoutMs`, counted from the start of your function.
   */
  readonly timeoutMs?: number;
}

/** Options of `Producer.initTransactions`. */
export interface InitTransactionsOptions {
  /** Aborting this signal makes the call reject with ABORTED. */
  readonly signal?: AbortSignal | undefined;
  /** How long the call may take, in milliseconds. Default: the client's `requestTimeoutMs`. */
  readonly timeoutMs?: number;
}

const TIMEOUT = numberFrom(1, 2 ** 31 - 1);
const MISTAKES = sameAdvice(["transactionalId", "transactionTimeoutMs"], "pass it to log.producer");

function withTimeout(owner: string): OptionSetOf<TransactionOptions> {
  const set = signalOptions(owner, MISTAKES);
  return { ...set, rules: { ...set.rules, timeoutMs: { kind: TIMEOUT } } };
}

/** The rules of the options of `transaction`. */
export const TRANSACTION_OPTIONS = withTimeout("transaction");
/** The rules of the options of `initTransactions`. */
export const INIT_TRANSACTIONS_OPTIONS: OptionSetOf<InitTransactionsOptions> =
  withTimeout("initTransactions");
