import type { CodedError } from "@stratalog/base";
import type { ServiceName } from "@stratalog/protocol";
import type { MethodRequest, UnaryName } from "../ports/transport.ts";

/** One call that any broker may answer. */
export interface AnyCall<S extends ServiceName, M extends UnaryName<S>> {
  readonly service: S;
  readonly method: M;
  readonly request: MethodRequest<S, M>;
  /** A read that got no answer is sent to another broker; a change is not. */
  readonly effect: "read" | "change";
  readonly signal?: AbortSignal | undefined;
  /** Default: the client's request timeout. */
  readonly timeoutMs?: number | undefined;
  /** The broker to ask first. */
  readonly brokerId?: number | undefined;
  /** Default "last-good": the broker that answered last comes first. */
  readonly order?: "last-good" | "rotate";
  /** Timeout for one broker in the first round of a read; doubles with each round. Default 2,000. */
  readonly attemptTimeoutMs?: number;
  /** For a long poll: how long the broker may wait on purpose, which is no reason for a warning. */
  readonly maxWaitMs?: number;
  /** Brokers answer it from memory, so the default of that timeout follows their recent answers. */
  readonly isLookUp?: boolean;
  /**
   * Whether anyone still waits for a call that several callers share. If not, the call logs no wait
   * and ends with its current round, whose answer may serve later callers. Default: always.
   */
  readonly isAwaited?: () => boolean;
  /** Gets the failure of each round, for a caller that may stop waiting before the call ends. */
  readonly onFailure?: (error: CodedError) => void;
}
