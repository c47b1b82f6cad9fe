import { CodedError, type ErrorCode } from "@stratalog/base";

/** The error of a transaction that will never commit because of `cause`. */
export function abortedBy(cause: CodedError): CodedError {
  if (cause.code === "TRANSACTION_ABORTED" || cause.code === "PRODUCER_FENCED") return cause;
  return new CodedError(
    "TRANSACTION_ABORTED",
    `the transaction was aborted, so its writes were discarded: ${cause.message}`,
    { cause, details: cause.details },
  );
}

/** The error of a transaction that was started by the function of one that has failed. */
export function outerFailed(): CodedError {
  return new CodedError(
    "TRANSACTION_ABORTED",
    "the transaction did not run, because it was started inside another of the same producer, " +
      "which has failed: pass tx on instead of starting a second transaction",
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

/** What a transaction was doing when its time ran out, and what may help. */
export const TIMEOUT_HINTS = {
  waiting: "it was still waiting for earlier transactions of this producer",
  beginning: "its coordinator had not answered: check that the brokers are running",
  writing: "its writes had not been acknowledged: check that the brokers are running",
  // A nested call cannot be refused at once, because it works if the function does not await it.
  nesting:
    "its function had not returned. Other transactions of this producer wait for it, so it must " +
    "not await one: pass tx on instead",
} as const;

/** Why a transaction is aborted at its timeout. `limit` names the option and its value. */
export function timedOut(limit: string, hint: string | undefined): CodedError {
  const message = `it took longer than ${limit}${hint === undefined ? "" : `; ${hint}`}`;
  const details = { wasWriting: hint === TIMEOUT_HINTS.writing };
  return new CodedError("REQUEST_TIMED_OUT", message, { details, outcomeUnknown: false });
}

const UNANSWERED: readonly ErrorCode[] = [
  "BROKER_NOT_AVAILABLE",
  "COORDINATOR_NOT_AVAILABLE",
  "CONTROLLER_NOT_AVAILABLE",
  "LEADER_NOT_AVAILABLE",
  "NOT_COORDINATOR",
  "NOT_LEADER",
  "REQUEST_TIMED_OUT",
];

/** Whether a transaction has failed for lack of an answer, and not because of its own function. */
export function isUnanswered({ code, details }: CodedError): boolean {
  return UNANSWERED.includes(code) && details["wasWriting"] !== false;
}
