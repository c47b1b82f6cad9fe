import { CodedError } from "./coded-error.ts";
import type { Timers } from "./ports/timers.ts";

/**
 * Resolves with the answer, or rejects with REQUEST_TIMED_OUT. The request may still take effect
 * after that.
 */
export function withTimeout<T>(
  timers: Timers,
  answer: Promise<T>,
  options: { readonly timeoutMs: number; readonly what: string },
): Promise<T> {
  return new Promise((resolve, reject) => {
    const { timeoutMs, what } = options;
    const timer = timers.after(timeoutMs, () => {
      reject(new CodedError("REQUEST_TIMED_OUT", `${what} took longer than ${timeoutMs} ms`));
    });
    answer.then(resolve, reject).finally(() => timer.cancel());
  });
}
