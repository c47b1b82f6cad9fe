import { CodedError } from "@stratalog/base";
import type { SendResult } from "../../core/send-result.ts";

/**
 * What happened to one record of `sendBatch`, or one job of `addBatch`. "failed" means that it is
 * not stored and never will be. "unknown" means that it may be stored, now or later.
 */
export type SendOutcome =
  | { readonly status: "stored"; readonly result: SendResult }
  | { readonly status: "failed" | "unknown"; readonly error: CodedError };

/**
 * Thrown by `sendBatch` and `addBatch` when the call failed but some of its records are, or may be,
 * stored. It has the code and details of the first failure. Any other error means that nothing was
 * stored.
 */
export class PartialBatchError extends CodedError {
  readonly #outcomes: readonly SendOutcome[];

  /** @internal */
  constructor(first: CodedError, outcomes: readonly SendOutcome[]) {
    const count = (wanted: SendOutcome["status"]): number =>
      outcomes.filter(({ status }) => status === wanted).length;
    const summary =
      `of ${outcomes.length} in the list, ${count("stored")} stored, ${count("failed")} failed ` +
      `and ${count("unknown")} unknown: error.outcomes says which`;
    const { code, message, details, cause } = first;
    super(code, `${message} (${summary})`, { details, cause, outcomeUnknown: true });
    this.#outcomes = outcomes;
  }

  /** The outcome of each record or job, in the order in which you passed them. */
  get outcomes(): readonly SendOutcome[] {
    return this.#outcomes;
  }

  /** Makes `instanceof` match only a `CodedError` that has `outcomes`. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return value instanceof CodedError && "outcomes" in value;
  }
}
