import { CodedError, machineTimers } from "@stratalog/base";
import type { AdminCallOptions } from "@stratalog/client";

/** A little longer than the time for which the controller waits for a silent broker. */
const ANSWER_MS = 4_000;

/**
 * Makes a call that a report can do without, and resolves to its answer or its error. The report
 * must still be printed when the cluster has no controller.
 */
export async function optionalAnswer<T>(
  ask: (options: AdminCallOptions) => Promise<T>,
  signal: AbortSignal,
): Promise<{ readonly value?: T; readonly error?: CodedError }> {
  const limit = new AbortController();
  const timer = machineTimers.after(ANSWER_MS, () => limit.abort());
  try {
    return { value: await ask({ signal: AbortSignal.any([signal, limit.signal]) }) };
  } catch (error) {
    if (signal.aborted) throw error;
    return { error: CodedError.from(error) };
  } finally {
    timer.cancel();
  }
}
