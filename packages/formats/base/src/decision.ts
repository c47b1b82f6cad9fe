import { CodedError, type ErrorDetails } from "./coded-error.ts";
import type { ErrorCode } from "./error-codes.ts";

/**
 * The result of a command for a replicated state: records to append and the response after they are
 * committed, or a refusal, which changes nothing.
 */
export type Decision<StateRecord, Response> =
  | { readonly ok: true; readonly records: readonly StateRecord[]; readonly response: Response }
  | Refusal;

/** Why a command was refused; `message` tells the user what to do. */
export interface Refusal {
  readonly ok: false;
  readonly code: ErrorCode;
  readonly message: string;
  readonly details?: ErrorDetails;
}

/** An empty response. */
export type Done = Readonly<Record<string, never>>;

/** Accepts a command; `records` may be empty. */
export function accept<StateRecord, Response>(
  records: readonly StateRecord[],
  response: Response,
): Decision<StateRecord, Response> {
  return { ok: true, records, response };
}

export function refuse(code: ErrorCode, message: string, details?: ErrorDetails): Refusal {
  return details === undefined
    ? { ok: false, code, message }
    : { ok: false, code, message, details };
}

/** A refusal as an error. */
export function refusalError({ code, message, details }: Refusal): CodedError {
  return new CodedError(code, message, details === undefined ? {} : { details });
}
