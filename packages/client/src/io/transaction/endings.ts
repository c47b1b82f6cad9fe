import { CodedError } from "@stratalog/base";

/** The error of a transaction that will never commit because of `cause`. */
export function abortedBy(cause: CodedError): CodedError {
  if (cause.code === "TRANSACTION_ABORTED" || cause.code === "PRODUCER_FENCED") return cause;
  return new CodedError(
    "TRANSACTION_ABORTED",
    `the transaction was aborted, and nothing of it counts: ${cause.message}`,
    { cause, details: cause.details },
  );
}

/** The error of a transaction whose commit was requested, and neither confirmed nor refused. */
export function commitUnknown(transactionalId: string, cause: CodedError): CodedError {
  return new CodedError(
    "OUTCOME_UNKNOWN",
    `the transaction of ${transactionalId} has committed completely or not at all, and its ` +
      `coordinator did not say which: ${cause.message}`,
    { cause, details: { transactionalId } },
  );
}
