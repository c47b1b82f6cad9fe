import type { ErrorCode, Logger } from "@stratalog/base";
import { CodedError } from "@stratalog/base";
import { withIdentity } from "./methods/cluster-identity.ts";
import { localized, type MethodEnvironment } from "./methods/method.ts";
import type { OpenCalls } from "./open-calls.ts";
import type { GuardedCalls } from "./guarded-calls.ts";

/** Metrics of calls. Methods are those of the contract, so their number is bounded. */
export interface CallMetrics {
  /** A unary call was answered. */
  answered(method: string, code: ErrorCode | "OK", durationMs: number): void;
  streamOpened(method: string): void;
  streamClosed(method: string, code: ErrorCode | "OK"): void;
  /** Bytes were passed between a client and another broker. */
  relayed(sizeBytes: number): void;
  /** Adds a listener's counts of open and refused connections. Each listener calls it once. */
  watchConnections(read: { readonly open: () => number; readonly refused: () => number }): void;
}

/** What all calls of one listener share. */
export interface CallEnvironment extends MethodEnvironment {
  readonly logger: Logger;
  readonly metrics: CallMetrics;
  readonly guards: GuardedCalls;
  /** Timeout of a unary call without a deadline. */
  readonly timeoutMs: number;
  readonly calls: OpenCalls;
}

/**
 * Reason and code of a failed call. Errors without a code are bugs: they are logged, and the client
 * does not get their text.
 */
export function failure(
  environment: CallEnvironment,
  method: string,
  error: unknown,
): { readonly reason: unknown; readonly code: ErrorCode } {
  const known = CodedError.is(error);
  if (!known) environment.logger.error({ err: error, method }, "a call failed because of a bug");
  const code = known ? error.code : "INTERNAL";
  return { reason: localized(environment, withIdentity(environment.services, error)), code };
}
