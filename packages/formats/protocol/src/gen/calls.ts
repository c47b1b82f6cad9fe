// Generated from proto/stratalog/v1/calls.proto by scripts/generate.ts.
// Do not edit; a test compares.
import type { BidiMethod } from "../method.ts";
import type { WireError } from "./error.ts";

/**
 * Carries small unary calls over one stream that stays open, which is faster than an HTTP/2 stream
 * for each. No client needs it: every call has the same result as its unary method.
 */
export interface CallService {
  /**
   * The broker begins with a greeting. Calls then run concurrently, and each gets exactly one
   * answer, in any order. A connection may have one such stream.
   * 
   * If the broker ends the stream with BROKER_NOT_AVAILABLE, it has not run the calls that it has
   * not answered. After any other end, their outcome is unknown.
   */
  readonly calls: BidiMethod<CallsRequest, CallsResponse>;
}

/** One call, or its cancellation. */
export interface CallsRequest {
  /** Chosen by the client; unique among its unanswered calls. */
  readonly id: number;
  /** One of the greeting's methods. */
  readonly method: string;
  /** The method's encoded request. Together with `authorization`, at most 16 KiB. */
  readonly request: Uint8Array;
  /** The call's deadline, in milliseconds from now. 0: as for a unary call without a deadline. */
  readonly timeoutMs: number;
  /**
   * What the unary call would have in its `authorization` header. The stream's header is not used.
   */
  readonly authorization: string;
  /** Cancels the call with this id, which is still answered. Default false. */
  readonly cancel: boolean;
}

/** The greeting, or answers. */
export interface CallsResponse {
  /** Only in the first message. */
  readonly greeting: CallsGreeting | null;
  /** The calls that have ended. */
  readonly answers: readonly CallAnswer[];
}

/** What a stream accepts. A call beyond that ends the stream with INVALID_REQUEST. */
export interface CallsGreeting {
  /** Paths of unary methods, such as "/stratalog.v1.StreamService/Read". */
  readonly methods: readonly string[];
  /** Most unanswered calls: the broker's connection.max.streams. */
  readonly maxCalls: number;
}

/** The outcome of one call. */
export interface CallAnswer {
  /** The id of the call. */
  readonly id: number;
  /** The method's encoded response, unless the call has failed. */
  readonly response: Uint8Array;
  /** Absent when the call has succeeded. */
  readonly error: WireError | null;
}
