import type { CodedError, ErrorCode } from "@stratalog/base";

/** Exit codes of every command. */
export const EXIT = {
  ok: 0,
  /** The command ran and failed; standard error has one line with a code. */
  error: 1,
  /** The command line was wrong; nothing was done. */
  usage: 2,
  /** The named object does not exist. */
  notFound: 3,
  /** No broker answered, or not in time. */
  unreachable: 4,
  /** Not logged in, or not allowed. */
  denied: 5,
  /** The object to create exists, is in use, or is not as the command expects. */
  conflict: 6,
  /** A job that the command waited for has ended without success. */
  jobFailed: 7,
  /** A job or an erasure had not ended when the time to wait for it was over. */
  jobUnfinished: 8,
  /** The command ran and found the cluster unhealthy. */
  unhealthy: 10,
  /** The cluster works and its brokers may be restarted, but data is lost or in danger. */
  dataInDanger: 11,
  /** Ctrl-C ended the command early. */
  interrupted: 130,
} as const;

const OF_CODE: Partial<Record<ErrorCode, number>> = {
  UNKNOWN_TOPIC_OR_PARTITION: EXIT.notFound,
  UNKNOWN_BROKER: EXIT.notFound,
  GROUP_NOT_FOUND: EXIT.notFound,
  TRANSACTION_NOT_FOUND: EXIT.notFound,
  QUEUE_NOT_FOUND: EXIT.notFound,
  USER_NOT_FOUND: EXIT.notFound,
  TOKEN_NOT_FOUND: EXIT.notFound,
  AUTHENTICATION_FAILED: EXIT.denied,
  ACCESS_DENIED: EXIT.denied,
  BROKER_NOT_AVAILABLE: EXIT.unreachable,
  REQUEST_TIMED_OUT: EXIT.unreachable,
  CLUSTER_NOT_FORMED: EXIT.unreachable,
  CONTROLLER_NOT_AVAILABLE: EXIT.unreachable,
  INDEX_NOT_READY: EXIT.unreachable,
  TOPIC_ALREADY_EXISTS: EXIT.conflict,
  QUEUE_ALREADY_EXISTS: EXIT.conflict,
  USER_ALREADY_EXISTS: EXIT.conflict,
  LAST_ADMINISTRATOR: EXIT.conflict,
  REASSIGNMENT_IN_PROGRESS: EXIT.conflict,
  GROUP_NOT_EMPTY: EXIT.conflict,
  STATE_CHANGED: EXIT.conflict,
  WRONG_EXPECTED_OFFSET: EXIT.conflict,
  WRONG_EXPECTED_REVISION: EXIT.conflict,
  MESSAGE_ID_CONFLICT: EXIT.conflict,
  ADDRESS_IN_USE: EXIT.conflict,
  DIRECTORY_IN_USE: EXIT.conflict,
};

/**
 * The exit code for an error. Some objects, such as profiles, have no error code for "not found" or
 * "exists already". Their errors set `isMissing` or `isTaken` in the details instead.
 */
export function exitCodeOf({ code, details }: Pick<CodedError, "code" | "details">): number {
  if (details["isMissing"] === true) return EXIT.notFound;
  if (details["isTaken"] === true) return EXIT.conflict;
  return OF_CODE[code] ?? EXIT.error;
}
