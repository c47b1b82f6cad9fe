import { CodedError } from "@stratalog/base";
import { abortedError } from "./scope.ts";

/** A loop over records or jobs, at the moment at which it has met an error. */
interface StoppedLoop {
  /** Whether it waits for new records, and so has no end that it could miss. */
  readonly isEndless: boolean;
  /** Whether the program has closed the reader or its client. */
  readonly isClosed: boolean;
  readonly signal: AbortSignal | undefined;
}

/**
 * Decides how every loop over records or jobs ends: it returns if the loop ends without an error,
 * and throws otherwise. Only a close ends a loop in silence, and only an endless one. After a
 * signal, a program with a timeout would take a part of the records for all of them.
 */
export function endLoop(error: unknown, { isEndless, isClosed, signal }: StoppedLoop): void {
  if (isEndless && isClosed) return;
  // A signal closes the reader's scope, so a wait in that scope has failed with CLOSED.
  const hidesSignal = signal?.aborted === true && CodedError.is(error) && error.code === "CLOSED";
  throw hidesSignal ? abortedError(signal) : error;
}

/** Whether an error says only that a signal has aborted or that a scope has closed. */
export function isInterruption(error: unknown): boolean {
  return CodedError.is(error) && (error.code === "ABORTED" || error.code === "CLOSED");
}
