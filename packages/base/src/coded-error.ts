import { ERROR_CODES, type ErrorCode, isErrorCode } from "./error-codes.ts";

/** Structured facts for programs: numbers, names and addresses. */
export type ErrorDetails = Readonly<Record<string, string | number | boolean>>;

/** Optional fields of an error. */
export interface CodedErrorOptions {
  readonly details?: ErrorDetails;
  readonly cause?: unknown;
  /** Whether the call may have taken effect. Default: what `ERROR_CODES` says for the code. */
  readonly outcomeUnknown?: boolean;
}

/** The only error that crosses a public boundary: a stable code, what happened, and what to do. */
export class CodedError extends Error {
  override readonly name = "CodedError";
  readonly code: ErrorCode;
  readonly details: ErrorDetails;
  readonly #outcomeUnknown: boolean;

  constructor(code: ErrorCode, message: string, options: CodedErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.details = options.details ?? {};
    this.#outcomeUnknown = options.outcomeUnknown ?? ERROR_CODES[code].outcome === "unknown";
  }

  /** Whether the same call may succeed later or at another broker. */
  get retriable(): boolean {
    return ERROR_CODES[this.code].retriable;
  }

  /**
   * Whether the failed call may have taken effect. Usually a property of the code, but a call that
   * was interrupted in flight may set it.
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
      error instanceof Error &&
      "code" in error &&
      typeof error.code === "string" &&
      isErrorCode(error.code)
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
    const message = error instanceof Error ? error.message : String(error);
    return new CodedError("INTERNAL", message, { cause: error });
  }
}
