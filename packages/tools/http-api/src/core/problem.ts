import { CodedError, type ErrorCode, SUBCODE, withoutTokens } from "@stratalog/base";
import type { ProblemBody } from "./answers.ts";

/** The statuses of failures, each with its title and its meaning in this API. */
export const FAILURE_STATUSES = {
  400: ["Bad Request", "The request is malformed, or the topic lacks a setting that it needs."],
  401: ["Unauthorized", "The token is missing, wrong, expired or revoked."],
  403: ["Forbidden", "The token lacks a permission, or a web page has sent the request."],
  404: ["Not Found", "There is no such route, topic, queue or job."],
  405: ["Method Not Allowed", "The route has other methods, which `Allow` lists."],
  408: ["Request Timeout", "The request did not arrive in time."],
  409: ["Conflict", "The entity is at another revision, or another entity has the id."],
  410: ["Gone", "The cursor, revision or job is unusable, for example after a restore."],
  413: ["Content Too Large", "The body, a record or the number of records is too large."],
  415: ["Unsupported Media Type", "The body is compressed."],
  417: ["Expectation Failed", "`Expect` is not `100-continue`."],
  421: ["Misdirected Request", "The gateway is not served under the name in `Host`."],
  429: ["Too Many Requests", "A quota, or the limit on tokens, was reached."],
  431: [
    "Request Header Fields Too Large",
    "There are too many headers, or they and the URL are too long.",
  ],
  500: ["Internal Server Error", "An unexpected error, probably a bug."],
  501: ["Not Implemented", "The cluster's release or feature level is too low."],
  502: ["Bad Gateway", "The cluster has failed the call in another way."],
  503: ["Service Unavailable", "The gateway or the cluster is busy or down. Nothing was stored."],
  504: ["Gateway Timeout", "The write may have been stored, or may still be."],
  507: ["Insufficient Storage", "A broker's disk, or the queue, is full."],
} as const;

/** A status that the API answers a failure with. */
export type FailureStatus = keyof typeof FAILURE_STATUSES;

const STATUS_OF_CODE: Partial<Record<ErrorCode, FailureStatus>> = {
  INVALID_REQUEST: 400,
  INVALID_TOPIC: 400,
  WRONG_PARTITION: 400,
  AUTHENTICATION_FAILED: 401,
  ACCESS_DENIED: 403,
  UNKNOWN_TOPIC_OR_PARTITION: 404,
  QUEUE_NOT_FOUND: 404,
  WRONG_EXPECTED_REVISION: 409,
  MESSAGE_ID_CONFLICT: 409,
  OFFSET_OUT_OF_RANGE: 410,
  MESSAGE_TOO_LARGE: 413,
  THROTTLED: 429,
  INTERNAL: 500,
  UNSUPPORTED_VERSION: 501,
  STORAGE_FULL: 507,
  QUEUE_FULL: 507,
};

/** What a failure can add to its `CodedError`. */
interface ProblemFields {
  /** Default: the status of the error's code. */
  readonly status?: FailureStatus;
  readonly outcomes?: ProblemBody["outcomes"];
}

interface HasProblem {
  readonly problem?: ProblemFields;
}

/** Adds fields to an error, for `problemOf`. */
export function withProblem(error: CodedError, problem: ProblemFields): CodedError {
  return Object.assign(error, { problem });
}

/** An error that has `cause`'s code and status, and keeps what it says of a write's outcome. */
export function blamedOn(
  cause: CodedError & HasProblem,
  error: CodedError & HasProblem,
): CodedError {
  const { outcomeUnknown } = error;
  const blamed = new CodedError(cause.code, cause.message, {
    details: cause.details,
    outcomeUnknown,
  });
  return withProblem(blamed, { ...cause.problem, ...error.problem });
}

/** The error for a request that is malformed, or that the gateway refuses for good. */
export function badRequest(message: string, status: FailureStatus = 400): CodedError {
  const code = status === 413 ? "MESSAGE_TOO_LARGE" : "INVALID_REQUEST";
  return withProblem(new CodedError(code, message), { status });
}

/** The error for a request that this gateway cannot serve now. Another one may. */
export function unavailable(message: string): CodedError {
  return withProblem(new CodedError("THROTTLED", message), { status: 503 });
}

/** A caller's text in a message. The quotes keep line breaks out of logs and terminals. */
export function quotedInput(text: string): string {
  return JSON.stringify(withoutTokens(text).slice(0, 100));
}

/** How often a request may be made: a read changes nothing, and ids make a write count once. */
export type RequestKind = "read" | "writeWithIds" | "write";

/** The answer to a request that has failed. */
export function problemOf(
  error: CodedError & HasProblem,
  kind: RequestKind,
): ProblemBody & { readonly status: FailureStatus } {
  const { code, retriable, details, problem = {} } = error;
  const outcomeUnknown = kind !== "read" && error.outcomeUnknown;
  const usual = problem.status ?? statusOf(error);
  // Callers and proxies repeat a request after 429 and 503, so these must mean "nothing was stored".
  const status = outcomeUnknown && (usual === 429 || usual === 503) ? 504 : usual;
  return {
    title: FAILURE_STATUSES[status][0],
    status,
    detail: detailOf(error),
    code,
    retriable,
    outcomeUnknown,
    safeToRetry: !outcomeUnknown || kind === "writeWithIds",
    details,
    ...(problem.outcomes && { outcomes: problem.outcomes }),
  };
}

/** The brokers advise smaller batches, which is no help to a caller who has sent one record. */
function detailOf({ code, message, details }: CodedError): string {
  if (code !== "MESSAGE_TOO_LARGE" || details["maxBytes"] === undefined) return message;
  return `a record, or the events of one append, must fit into the topic's max.message.bytes: ${message}`;
}

function statusOf({ code, retriable, details }: CodedError): FailureStatus {
  if (details["subcode"] === SUBCODE.otherOrigin) return 410;
  if (details["subcode"] === SUBCODE.tooManyStreams) return 429;
  return STATUS_OF_CODE[code] ?? (retriable ? 503 : 502);
}
