import type { handleUnaryCall, ServerUnaryCall } from "@grpc/grpc-js";
import { type ByteBudget, CodedError } from "@stratalog/base";
import { type Input, largeRequestBytes, type Malformed, toCallStatus } from "@stratalog/protocol";
import type { CallEnvironment } from "./call-environment.ts";
import type { Identify } from "./connection-principals.ts";
import type { Answer } from "./methods/method.ts";
import { runCall } from "./run-call.ts";

/** Longest duration of a unary call, whatever deadline the client sets. */
export const CALL_TIMEOUT_MS_MAX = 300_000;

/** Adapts a unary method to grpc-js: memory, deadline, cancellation and status. */
export function unary<Request, Response>(
  environment: CallEnvironment,
  identify: Identify,
  answer: Answer<Request, Response>,
  requestMemory: ByteBudget,
): handleUnaryCall<Request | Malformed, Input<Response>> {
  return (call, callback) => {
    const controller = new AbortController();
    call.once("cancelled", () => controller.abort());
    // A large request counts until its work has ended, which may be after the client has cancelled.
    const bytes = largeRequestBytes(call.request as object);
    const hasRoom = bytes === 0 || !requestMemory.isExhausted;
    const heldBytes = hasRoom ? bytes : 0;
    requestMemory.take(heldBytes);
    runCall(environment, answer, {
      path: call.getPath(),
      request: call.request,
      timeoutMs: timeLeftMs(environment, call),
      controller,
      admit: () => {
        if (hasRoom) return identify(call);
        throw new CodedError("THROTTLED", "too many large requests wait on this broker; retry");
      },
    })
      .finally(() => requestMemory.release(heldBytes))
      .then(
        (response) => callback(null, response),
        (error: unknown) => callback(toCallStatus(error)),
      );
  };
}

function timeLeftMs(
  environment: CallEnvironment,
  call: Pick<ServerUnaryCall<unknown, unknown>, "getDeadline">,
): number {
  const deadline = call.getDeadline();
  const deadlineMs = deadline instanceof Date ? deadline.getTime() : deadline;
  const leftMs = Number.isFinite(deadlineMs)
    ? deadlineMs - environment.clock.wallMs()
    : environment.timeoutMs;
  return Math.max(0, Math.min(leftMs, CALL_TIMEOUT_MS_MAX));
}
