import { CodedError, type ErrorCode, type Timer } from "@stratalog/base";
import type { Input } from "@stratalog/protocol";
import { notLoggedIn, type Principal } from "@stratalog/services";
import { type CallEnvironment, failure } from "./call-environment.ts";
import type { Answer } from "./methods/method.ts";
import { stoppingError } from "./open-calls.ts";

/** How long the running calls of a revoked login may go on. One of them may have revoked it. */
export const LAST_ANSWERS_MS = 1_000;

/** A call of a unary method, from an HTTP/2 stream of its own or from a call stream. */
interface ReceivedCall<Request> {
  readonly path: string;
  /** Gives the request, or refuses it with a CodedError. */
  readonly decode: () => Request;
  readonly timeoutMs: number;
  /** The transport aborts it when the client cancels the call or its time is over. */
  readonly controller: AbortController;
  /** Finds the caller, or refuses the call with a CodedError. */
  readonly admit: () => Principal | Promise<Principal>;
}

/** Runs a call as one of the listener's open calls, and counts it. Rejects with what to send. */
export async function runCall<Request, Response>(
  environment: CallEnvironment,
  answer: Answer<Request, Response>,
  { path, decode, timeoutMs, controller, admit }: ReceivedCall<Request>,
): Promise<Input<Response>> {
  const { clock, calls, metrics } = environment;
  const { signal } = controller;
  const startMs = clock.monotonicMs();
  const forget = calls.add({ end: () => controller.abort() });
  let code: ErrorCode | "OK" = "OK";
  let stopWatching: (() => void) | undefined;
  try {
    const principal = await admit();
    stopWatching = abortIfRevoked(environment, principal, controller);
    return await answer(decode(), { principal, timeoutMs, signal });
  } catch (error) {
    // The error of a stop tells the client that its call had no effect.
    const isUnknown = CodedError.is(error) && error.outcomeUnknown;
    const wasCut = signal.aborted && !isUnknown;
    const cause = CodedError.is(signal.reason) ? signal.reason : error;
    const whyCut = calls.isDraining ? stoppingError() : cause;
    const failed = failure(environment, path, wasCut ? whyCut : error);
    code = failed.code;
    throw failed.reason;
  } finally {
    forget();
    stopWatching?.();
    metrics.answered(path, code, clock.monotonicMs() - startMs);
  }
}

/** A shared connection outlives a login, but a long poll must not. Returns what ends the watch. */
function abortIfRevoked(
  { services: { access }, timers }: CallEnvironment,
  principal: Principal,
  controller: AbortController,
): (() => void) | undefined {
  if (access.isLockedOut(principal)) return undefined;
  let timer: Timer | undefined;
  const stopListening = access.onChange(() => {
    if (!access.isLockedOut(principal)) return;
    timer ??= timers.after(LAST_ANSWERS_MS, () => controller.abort(notLoggedIn(principal)));
  });
  return () => {
    stopListening();
    timer?.cancel();
  };
}
