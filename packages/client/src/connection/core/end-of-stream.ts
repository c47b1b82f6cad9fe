import { CodedError } from "@stratalog/base";

/**
 * The error of a stream that its broker closed normally, without an error. Pending requests get no
 * answer.
 */
export function endOfStream(address: string): CodedError {
  return new CodedError("REQUEST_TIMED_OUT", `${address} ended the stream`, {
    details: { isEndOfStream: true },
  });
}

/** Whether the broker closed the stream normally; false when the transport does not report it. */
export function isEndOfStream(error: CodedError): boolean {
  return error.details["isEndOfStream"] === true;
}
