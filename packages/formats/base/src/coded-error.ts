import { ERROR_CODES, type ErrorCode, isErrorCode } from "./error-codes.ts";
import { isError, messageOf } from "./is-error.ts";

/** Structured data for programs: numbers, names and addresses. */
export type ErrorDetails = Readonly<Record<string, string | number | boolean>>;

/** Optional fields of an error. */
export interface CodedErrorOptions {
  readonly details?: ErrorDetails;
  readonly cause?: unknown;
  /** Whether the call may have taken effect. Default: what `ERROR_CODES` says for the code. */
  readonly outcomeUnknown?: boolean;
}

/**
 * A refusal speaks for one attempt only. If an earlier one got no answer, these words are untrue of
 * the call. They are replaced as text, because they come in the broker's message.
 */
const NOT_STORED = "; nothing was stored";
const MAYBE_STORED = "; the write may have been stored, or may still be";

/** The error of every failed call. It has a stable `code`, and a message that says what to do. */
export class CodedError extends Error {
  /** Always "CodedError". */
  override readonly name = "CodedError";
  /** Identifies the kind of failure. Unlike the message, it is stable across releases. */
  readonly code: ErrorCode;
  /** Data about the failure for programs to read, such as the topic, partition and offset. */
  readonly details: ErrorDetails;
  readonly #outcomeUnknown: boolean;

  constructor(code: ErrorCode, message: string, options: CodedErrorOptions = {}) {
    const outcomeUnknown = options.outcomeUnknown ?? ERROR_CODES[code].outcome === "unknown";
    // JavaScript callers may leave the message out.
    const text = outcomeUnknown ? message?.replace(NOT_STORED, MAYBE_STORED) : message;
    super(text, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.details = options.details ?? {};
    this.#outcomeUnknown = outcomeUnknown;
  }

  /** Whether the same call may succeed later or at another broker. */
  get retriable(): boolean {
    return ERROR_CODES[this.code].retriable;
  }

  /**
   * Whether the failed call may have taken effect. This usually depends on the code, but it is also
   * true for a call that was interrupted while its request was in flight.
   */
  get outcomeUnknown(): boolean {
    return this.#outcomeUnknown;
  }

  /** The same error with `outcomeUnknown` set, whatever the default of its code is. */
  withOutcomeUnknown(): CodedError {
    if (this.outcomeUnknown) return this;
    const { code, message, details, cause } = this;
    return new CodedError(code, message, { details, cause, outcomeUnknown: true });
  }

  /**
   * Recognises an error of this class by its fields, so that errors from another copy of the
   * package match too.
   */
  static is(error: unknown): error is CodedError {
    return (
      isError(error) && "code" in error && typeof error.code === "string" && isErrorCode(error.code)
    );
  }

  /**
   * `instanceof` also matches errors from other copies of the package, such as that of a test
   * cluster.
   */
  static override [Symbol.hasInstance](value: unknown): boolean {
    return CodedError.is(value) && value.name === "CodedError";
  }

  /** Returns an error with a code unchanged; wraps any other in an INTERNAL error. */
  static from(error: unknown): CodedError {
    if (CodedError.is(error)) return error;
    const message = messageOf(error);
    return new CodedError("INTERNAL", message, { cause: error });
  }
}
