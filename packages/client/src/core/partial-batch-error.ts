import { CodedError } from "@stratalog/base";
import type { SendResult } from "./send-result.ts";

/** What became of one record or job of a list. */
export type SendOutcome =
  | { readonly status: "stored"; readonly result: SendResult }
  /** "failed": it is not stored and never will be. "unknown": it may be stored, now or later. */
  | { readonly status: "failed" | "unknown"; readonly error: CodedError };

/**
 * The failure of `sendBatch` or `addBatch` when a part of the list is or may be stored. It has the
 * code and the details of the first failure. After any other error nothing is stored.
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

  /** One for each record or job, in the order given. It is no field, so that logs stay short. */
  get outcomes(): readonly SendOutcome[] {
    return this.#outcomes;
  }

  /** `CodedError` matches by its fields, so without this every one would count as an instance. */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return value instanceof CodedError && "outcomes" in value;
  }
}
