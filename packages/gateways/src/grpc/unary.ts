import type { handleUnaryCall, ServerUnaryCall } from "@grpc/grpc-js";
import { type ByteBudget, CodedError } from "@stratalog/base";
import { type Input, invalidRequest, largeRequestBytes, Malformed } from "@stratalog/protocol";
import type { Call } from "@stratalog/services";
import { type CallEnvironment, failure } from "./call-environment.ts";
import type { Identify } from "./connection-principals.ts";
import type { Answer } from "./methods/method.ts";
import { stoppingError } from "./open-calls.ts";

/** Longest duration of a unary call, whatever deadline the client sets. */
export const CALL_TIMEOUT_MS_MAX = 300_000;

/**
 * Adapts a unary method to grpc-js: decoding errors, deadline, cancellation, status and metrics.
 */
export function unary<Request, Response>(
  environment: CallEnvironment,
  identify: Identify,
  answer: Answer<Request, Response>,
  requestMemory: ByteBudget,
): handleUnaryCall<Request | Malformed, Input<Response>> {
  return (call, callback) => {
    const method = call.getPath();
    const startMs = environment.clock.monotonicMs();
    const count = (code: Parameters<typeof environment.metrics.answered>[1]): void => {
      environment.metrics.answered(method, code, environment.clock.monotonicMs() - startMs);
    };
    const controller = new AbortController();
    call.once("cancelled", () => controller.abort());
    const forget = environment.calls.add({ end: () => controller.abort() });
    const limits = { timeoutMs: timeLeftMs(environment, call), signal: controller.signal };
    holding(requestMemory, call.request as object, () => run(call, identify, answer, limits)).then(
      (response) => {
        forget();
        count("OK");
        callback(null, response);
      },
      (error: unknown) => {
        forget();
        const wasCut = environment.calls.isDraining && controller.signal.aborted;
        const reason = wasCut ? stoppingError() : error;
        const { status, code } = failure(environment, method, reason);
        count(code);
        callback(status);
      },
    );
  };
}

/** Counts a large request until its work has ended, which may be after the client has cancelled. */
async function holding<T>(memory: ByteBudget, request: object, work: () => Promise<T>): Promise<T> {
  const bytes = largeRequestBytes(request);
  if (bytes > 0 && memory.isExhausted) {
    throw new CodedError("THROTTLED", "too many large requests wait on this broker; retry");
  }
  memory.take(bytes);
  try {
    return await work();
  } finally {
    memory.release(bytes);
  }
}

/** Async, so that an exception becomes a rejection. */
async function run<Request, Response>(
  call: ServerUnaryCall<Request | Malformed, Input<Response>>,
  identify: Identify,
  answer: Answer<Request, Response>,
  limits: Omit<Call, "principal">,
): Promise<Input<Response>> {
  const { request } = call;
  if (request instanceof Malformed) throw invalidRequest(`not protobuf: ${request.reason}`);
  return await answer(request, { ...limits, principal: await identify(call) });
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
