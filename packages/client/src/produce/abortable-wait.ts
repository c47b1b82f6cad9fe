import { raceAbort } from "../runtime/abort-watch.ts";
import { abortedError } from "../runtime/scope.ts";

/**
 * A caller's wait for records, which its signal may abort. Records that are already in a batch are
 * still sent, so the error tells that they may be stored.
 */
export class AbortableWait {
  readonly signal: AbortSignal;
  #isTaken = false;

  constructor(signal: AbortSignal) {
    this.signal = signal;
  }

  /** Notes that one of its records is in a batch. */
  markTaken(): void {
    this.#isTaken = true;
  }

  /** The outcome of a promise, or ABORTED as soon as the signal aborts. */
  race<T>(promise: Promise<T>): Promise<T> {
    return raceAbort(promise, [this.signal], () => {
      const error = abortedError(this.signal);
      return this.#isTaken ? error.withOutcomeUnknown() : error;
    });
  }
}

/** The wait for a signal; undefined without one. */
export function abortableWait(signal: AbortSignal | undefined): AbortableWait | undefined {
  return signal === undefined ? undefined : new AbortableWait(signal);
}
