import { Metadata, status as Status } from "@grpc/grpc-js";
import {
  CodedError,
  decodeUtf8,
  encodeUtf8,
  type ErrorCode,
  type ErrorDetails,
  isError,
  isErrorCode,
} from "@stratalog/base";
import { messageCodec } from "./definitions.ts";
import { failureDetails, failureText } from "./failure-text.ts";
import type { ErrorDetail, LeaderHint, WireError } from "./gen/error.ts";
import type { Input } from "./method.ts";
import { httpStatusError, httpStatusOf } from "./proxy-answer.ts";

/**
 * gRPC status of each error code. The code itself travels in the trailing metadata; the status is
 * for tools that do not know our codes.
 */
const STATUS_OF: Readonly<Record<ErrorCode, Status>> = {
  INVALID_REQUEST: Status.INVALID_ARGUMENT,
  INVALID_CONFIG: Status.INVALID_ARGUMENT,
  UNSUPPORTED_VERSION: Status.UNIMPLEMENTED,
  REQUEST_TIMED_OUT: Status.DEADLINE_EXCEEDED,
  THROTTLED: Status.RESOURCE_EXHAUSTED,
  CLOSED: Status.CANCELLED,
  ABORTED: Status.CANCELLED,
  INTERNAL: Status.INTERNAL,
  INVALID_TOPIC: Status.INVALID_ARGUMENT,
  UNKNOWN_BROKER: Status.NOT_FOUND,
  REASSIGNMENT_IN_PROGRESS: Status.FAILED_PRECONDITION,
  TOPIC_ALREADY_EXISTS: Status.ALREADY_EXISTS,
  UNKNOWN_TOPIC_OR_PARTITION: Status.NOT_FOUND,
  INVALID_PARTITIONS: Status.INVALID_ARGUMENT,
  INVALID_REPLICATION_FACTOR: Status.INVALID_ARGUMENT,
  INVALID_REPLICA_ASSIGNMENT: Status.INVALID_ARGUMENT,
  NOT_CONTROLLER: Status.UNAVAILABLE,
  CONTROLLER_NOT_AVAILABLE: Status.UNAVAILABLE,
  CLUSTER_NOT_FORMED: Status.UNAVAILABLE,
  CLUSTER_ID_MISMATCH: Status.FAILED_PRECONDITION,
  BROKER_NOT_AVAILABLE: Status.UNAVAILABLE,
  NOT_LEADER: Status.UNAVAILABLE,
  LEADER_NOT_AVAILABLE: Status.UNAVAILABLE,
  NOT_ENOUGH_REPLICAS: Status.UNAVAILABLE,
  OUTCOME_UNKNOWN: Status.ABORTED,
  MESSAGE_TOO_LARGE: Status.INVALID_ARGUMENT,
  CORRUPT_BATCH: Status.INVALID_ARGUMENT,
  UNSUPPORTED_COMPRESSION: Status.INVALID_ARGUMENT,
  OUT_OF_ORDER_SEQUENCE: Status.FAILED_PRECONDITION,
  INVALID_PRODUCER_EPOCH: Status.FAILED_PRECONDITION,
  STATE_CHANGED: Status.FAILED_PRECONDITION,
  WRONG_EXPECTED_OFFSET: Status.FAILED_PRECONDITION,
  STORAGE_FULL: Status.RESOURCE_EXHAUSTED,
  STORAGE_DAMAGED: Status.DATA_LOSS,
  BUFFER_FULL: Status.RESOURCE_EXHAUSTED,
  OFFSET_OUT_OF_RANGE: Status.OUT_OF_RANGE,
  OFFSET_NOT_AVAILABLE: Status.UNAVAILABLE,
  FENCED_LEADER_EPOCH: Status.ABORTED,
  UNKNOWN_LEADER_EPOCH: Status.UNAVAILABLE,
  INVALID_GROUP_ID: Status.INVALID_ARGUMENT,
  QUEUE_NOT_FOUND: Status.NOT_FOUND,
  QUEUE_ALREADY_EXISTS: Status.ALREADY_EXISTS,
  JOB_FAILED: Status.FAILED_PRECONDITION,
  RESULT_NOT_AVAILABLE: Status.NOT_FOUND,
  QUEUE_FULL: Status.RESOURCE_EXHAUSTED,
  LOCK_LOST: Status.ABORTED,
  TRANSACTION_ABORTED: Status.ABORTED,
  PRODUCER_FENCED: Status.ABORTED,
  TRANSACTION_NOT_FOUND: Status.NOT_FOUND,
  INVALID_TRANSACTION_STATE: Status.FAILED_PRECONDITION,
  INVALID_TRANSACTION_TIMEOUT: Status.INVALID_ARGUMENT,
  TRANSACTION_LIMIT: Status.RESOURCE_EXHAUSTED,
  CONCURRENT_TRANSACTIONS: Status.UNAVAILABLE,
  WRONG_EXPECTED_REVISION: Status.FAILED_PRECONDITION,
  WRONG_PARTITION: Status.INVALID_ARGUMENT,
  INDEX_NOT_READY: Status.UNAVAILABLE,
  MESSAGE_ID_CONFLICT: Status.ALREADY_EXISTS,
  GROUP_NOT_FOUND: Status.NOT_FOUND,
  GROUP_NOT_EMPTY: Status.FAILED_PRECONDITION,
  UNKNOWN_MEMBER: Status.FAILED_PRECONDITION,
  FENCED_MEMBER_EPOCH: Status.ABORTED,
  FENCED_INSTANCE_ID: Status.ABORTED,
  NOT_COORDINATOR: Status.UNAVAILABLE,
  COORDINATOR_NOT_AVAILABLE: Status.UNAVAILABLE,
  AUTHENTICATION_FAILED: Status.UNAUTHENTICATED,
  ACCESS_DENIED: Status.PERMISSION_DENIED,
  USER_NOT_FOUND: Status.NOT_FOUND,
  USER_ALREADY_EXISTS: Status.ALREADY_EXISTS,
  TOKEN_NOT_FOUND: Status.NOT_FOUND,
  LAST_ADMINISTRATOR: Status.FAILED_PRECONDITION,
  ADDRESS_IN_USE: Status.INTERNAL,
  DIRECTORY_IN_USE: Status.INTERNAL,
  DIRECTORY_UNUSABLE: Status.INTERNAL,
  SERDE_FAILED: Status.INVALID_ARGUMENT,
};

/** Error codes for statuses without our metadata: from grpc-js, a proxy or another program. */
const CODE_OF_FOREIGN: Readonly<Partial<Record<Status, ErrorCode>>> = {
  [Status.CANCELLED]: "ABORTED",
  [Status.INVALID_ARGUMENT]: "INVALID_REQUEST",
  [Status.DEADLINE_EXCEEDED]: "REQUEST_TIMED_OUT",
  [Status.RESOURCE_EXHAUSTED]: "THROTTLED",
  [Status.UNIMPLEMENTED]: "UNSUPPORTED_VERSION",
  [Status.UNAVAILABLE]: "BROKER_NOT_AVAILABLE",
};

/** Name of the trailing metadata with an encoded Error message. */
export const ERROR_METADATA_KEY = "stratalog-error-bin";

const MESSAGE_BYTES_MAX = 2_048;
const STATUS_MESSAGE_BYTES_MAX = 1_024;
const DETAIL_COUNT_MAX = 32;
const DETAIL_KEY_BYTES_MAX = 64;
const DETAIL_TEXT_BYTES_MAX = 1_024;
/** Limit for an encoded error: 5.3 KiB in base64. Peers often limit all trailers to 8 KiB. */
const METADATA_BYTES_MAX = 4_096;

/** The fields of a failed call that grpc-js reads. */
interface CallStatus {
  readonly code: Status;
  readonly details: string;
  readonly metadata: Metadata;
}

const errorCodec = messageCodec<WireError>("Error");

/** Encodes an error. An error without a code is a bug; its text is not sent to the client. */
export function toWireError(error: unknown): Input<WireError> {
  if (!CodedError.is(error)) {
    return { code: "INTERNAL", message: "A bug in the broker; its log has the details." };
  }
  const { leader, rest } = splitLeader(error.details);
  const details = Object.entries(rest).slice(0, DETAIL_COUNT_MAX).map(toWireDetail);
  const message = truncateUtf8(error.message, MESSAGE_BYTES_MAX);
  return { code: error.code, message, details, leader };
}

/** Decodes an error. A code from a later release becomes INTERNAL and is named in the message. */
export function fromWireError(wire: WireError): CodedError {
  const details: Record<string, string | number | boolean> = {};
  for (const detail of wire.details) {
    const value = detail.text ?? detail.number ?? detail.flag;
    if (value !== undefined) details[detail.key] = value;
  }
  if (wire.leader !== null) Object.assign(details, leaderDetails(wire.leader));
  if (!isErrorCode(wire.code)) {
    return new CodedError("INTERNAL", `unknown error ${wire.code}: ${wire.message}`, { details });
  }
  return new CodedError(wire.code, wire.message, { details });
}

/** The status with which to end a call. */
export function toCallStatus(error: unknown): CallStatus {
  const wire = toWireError(error);
  const code = wire.code ?? "INTERNAL";
  const metadata = new Metadata();
  metadata.set(ERROR_METADATA_KEY, encodeWithin(wire, METADATA_BYTES_MAX));
  // Many gRPC clients retry after RESOURCE_EXHAUSTED only with this trailer.
  const retryAfterMs = CodedError.is(error) ? error.details["retryAfterMs"] : undefined;
  if (retryAfterMs !== undefined) metadata.set("grpc-retry-pushback-ms", String(retryAfterMs));
  return {
    code: isErrorCode(code) ? STATUS_OF[code] : Status.INTERNAL,
    details: truncateUtf8(wire.message ?? "", STATUS_MESSAGE_BYTES_MAX),
    metadata,
  };
}

/**
 * Converts the error of a failed grpc-js call; CodedErrors are returned unchanged. An error without
 * our metadata is marked `outcomeUnknown`, unless the request was never sent or its stream was
 * refused: a proxy may answer for a broker that has executed the call.
 */
export function fromCallError(error: unknown): CodedError {
  if (CodedError.is(error)) return error;
  if (!isCallError(error)) return CodedError.from(error);
  const carried = error.metadata?.get(ERROR_METADATA_KEY)[0];
  if (Buffer.isBuffer(carried)) {
    const wire = tryDecode(carried);
    if (wire !== undefined) return fromWireError(wire);
  }
  const httpStatus = httpStatusOf(error);
  if (httpStatus !== undefined) return httpStatusError(httpStatus, error);
  const outcomeUnknown = !NEVER_SENT.test(error.details) && error.details !== REFUSED_STREAM;
  const limitBytes = Number(TOO_LARGE.exec(error.details)?.[1]);
  const details = {
    ...(!Number.isNaN(limitBytes) && { limitBytes }),
    ...failureDetails(error.details),
  };
  return new CodedError(foreignCode(error), failureText(error.details), {
    cause: error,
    details,
    outcomeUnknown,
  });
}

interface CallError extends Error {
  readonly code: Status;
  readonly details: string;
  readonly metadata?: Metadata;
}

function isCallError(error: unknown): error is CallError {
  return (
    isError(error) &&
    "code" in error &&
    typeof error.code === "number" &&
    "details" in error &&
    typeof error.details === "string"
  );
}

/** Error texts of grpc-js for calls that never left this machine. */
const NEVER_SENT =
  /No connection established|Name resolution failed|ECONNREFUSED|Channel closed before call started/;
/**
 * Error text of grpc-js for a call that crossed the closing of its connection. HTTP/2 guarantees
 * that the server has not processed it (RFC 9113, section 8.7).
 */
const REFUSED_STREAM = "Stream refused by server";
/** Error text of grpc-js for an oversized message. The group captures the limit. */
const TOO_LARGE = /larger than max(?: \(\d+ vs\.? (\d+)\))?/;

function foreignCode(error: CallError): ErrorCode {
  if (error.code === Status.UNAVAILABLE && !NEVER_SENT.test(error.details)) {
    // The connection broke during the call, so its outcome is unknown.
    return "REQUEST_TIMED_OUT";
  }
  if (error.code === Status.RESOURCE_EXHAUSTED && TOO_LARGE.test(error.details)) {
    return "MESSAGE_TOO_LARGE";
  }
  return CODE_OF_FOREIGN[error.code] ?? "INTERNAL";
}

function tryDecode(bytes: Buffer): WireError | undefined {
  try {
    return errorCodec.decode(bytes);
  } catch {
    // The value under our key is not an Error message, so only the status counts.
    return undefined;
  }
}

/** Encodes an error, dropping the later half of its details until it fits or has none. */
function encodeWithin(wire: Input<WireError>, limitBytes: number): Buffer {
  let details = [...(wire.details ?? [])];
  let encoded = errorCodec.encode(wire);
  while (encoded.length > limitBytes && details.length > 0) {
    details = details.slice(0, details.length >> 1);
    encoded = errorCodec.encode({ ...wire, details });
  }
  return encoded;
}

function toWireDetail([key, value]: readonly [string, ErrorDetails[string]]): Input<ErrorDetail> {
  const name = truncateUtf8(key, DETAIL_KEY_BYTES_MAX);
  if (typeof value === "number") return { key: name, number: value };
  if (typeof value === "boolean") return { key: name, flag: value };
  return { key: name, text: truncateUtf8(value, DETAIL_TEXT_BYTES_MAX) };
}

/** Moves the details about a leader into the wire's leader hint. `leaderDetails` reverses it. */
function splitLeader(details: ErrorDetails): {
  readonly leader: Input<LeaderHint> | null;
  readonly rest: ErrorDetails;
} {
  const { leaderId, leaderEpoch, leaderHost, leaderPort, ...rest } = details;
  if (typeof leaderId !== "number") return { leader: null, rest: details };
  return {
    leader: {
      brokerId: leaderId,
      leaderEpoch: typeof leaderEpoch === "number" ? leaderEpoch : 0,
      host: typeof leaderHost === "string" ? leaderHost : "",
      port: typeof leaderPort === "number" ? leaderPort : 0,
    },
    rest,
  };
}

function leaderDetails(leader: LeaderHint): ErrorDetails {
  return {
    leaderId: leader.brokerId,
    ...(leader.leaderEpoch > 0 ? { leaderEpoch: leader.leaderEpoch } : {}),
    ...(leader.host !== "" ? { leaderHost: leader.host } : {}),
    ...(leader.port > 0 ? { leaderPort: leader.port } : {}),
  };
}

/**
 * Truncates to whole characters within the limit. The result has no lone surrogates, which grpc-js
 * cannot send.
 */
function truncateUtf8(text: string, limitBytes: number): string {
  const bytes = encodeUtf8(text);
  if (bytes.length <= limitBytes) return decodeUtf8(bytes);
  let end = limitBytes;
  // 0b10xxxxxx continues a character.
  while (end > 0 && ((bytes[end] ?? 0) & 0xc0) === 0x80) end--;
  return decodeUtf8(bytes.subarray(0, end));
}
