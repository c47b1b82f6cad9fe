import { CodedError, type ErrorCode } from "@stratalog/base";
import type { Input } from "@stratalog/protocol";
import type { Principal } from "@stratalog/services";
import { type CallEnvironment, failure } from "./call-environment.ts";
import type { Answer } from "./methods/method.ts";
import { stoppingError } from "./open-calls.ts";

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
  try {
    const principal = await admit();
    return await answer(decode(), { principal, timeoutMs, signal });
  } catch (error) {
    // The error of a stop tells the client that its call had no effect.
    const isUnknown = CodedError.is(error) && error.outcomeUnknown;
    const wasCut = calls.isDraining && signal.aborted && !isUnknown;
    const failed = failure(environment, path, wasCut ? stoppingError() : error);
    code = failed.code;
    throw failed.reason;
  } finally {
    forget();
    metrics.answered(path, code, clock.monotonicMs() - startMs);
  }
}
