import { AsyncLocalStorage } from "node:async_hooks";
import type { TransactionAttempt } from "./core/transaction-attempt.ts";

/** Holds only a number, because a timer or a socket keeps its context long after the attempt. */
const context = new AsyncLocalStorage<number>();

/** Calls a transaction's function, so that the batches it reads know their reader. */
export async function runAttempt<T>(
  attempt: TransactionAttempt,
  work: () => T | PromiseLike<T>,
): Promise<T> {
  attempt.onCalled(context.getStore());
  try {
    return await context.run(attempt.number, work);
  } finally {
    attempt.onReturned();
  }
}

/** The number of the attempt in whose asynchronous context the caller runs. */
export function attemptInContext(): number | undefined {
  return context.getStore();
}
