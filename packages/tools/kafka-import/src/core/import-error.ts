import { CodedError, type ErrorCode, SUBCODE } from "@stratalog/base";

/**
 * Creates an import's error. Its subcode tells the CLI not to add advice about the target cluster.
 */
export function importError(code: ErrorCode, message: string, cause?: unknown): CodedError {
  return new CodedError(code, message, { details: { subcode: SUBCODE.ofImport }, cause });
}
