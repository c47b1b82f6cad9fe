import { status as Status } from "@grpc/grpc-js";
import { CodedError, SUBCODE } from "@stratalog/base";

/** The words of grpc-js for a response without a gRPC status. */
const HTTP_STATUS_TEXT = /^Received HTTP status code (\d+)$/;
const NOT_FOUND = 404;

/** What a status that does not pass by itself usually means. */
const MEANINGS: Readonly<Record<number, string>> = {
  401: "it wants credentials of its own",
  403: "it forbids the call",
  [NOT_FOUND]: "it has no route to a broker",
  413: "turn off its limit on a request's size, in nginx with client_max_body_size 0",
};

/**
 * The error of a call that a proxy has answered. It is always retriable, because a proxy that
 * starts or has lost its broker may give any status. Brokers give no HTTP status but 200.
 */
export function httpStatusError(httpStatus: number, cause?: unknown): CodedError {
  const meaning = MEANINGS[httpStatus];
  const text = `HTTP status ${httpStatus} from a proxy or a web server`;
  // Only a missing route proves that no broker has got the call.
  const code = httpStatus === NOT_FOUND ? "BROKER_NOT_AVAILABLE" : "REQUEST_TIMED_OUT";
  return new CodedError(code, meaning === undefined ? text : `${text}: ${meaning}`, {
    cause,
    details: { subcode: SUBCODE.httpStatus, httpStatus },
  });
}

/** The HTTP status that a gRPC status stands for, if it comes from a proxy. */
export function httpStatusOf(status: {
  readonly code: Status;
  readonly details: string;
}): number | undefined {
  // Envoy translates its 404 like this. A broker that lacks a method names it.
  if (status.code === Status.UNIMPLEMENTED && status.details === "") return NOT_FOUND;
  const digits = HTTP_STATUS_TEXT.exec(status.details)?.[1];
  return digits === undefined ? undefined : Number(digits);
}
