import { CodedError, type ErrorCode, SUBCODE } from "@stratalog/base";

/** A failure of an import. Its subcode says that advice about this cluster does not apply. */
export function importError(code: ErrorCode, message: string, cause?: unknown): CodedError {
  return new CodedError(code, message, { details: { subcode: SUBCODE.ofImport }, cause });
}
