import { type handleUnaryCall, Metadata, type ServerUnaryCall } from "@grpc/grpc-js";
import { type ByteBudget, CodedError } from "@stratalog/base";
import { decodeGrpcRequest, SMALL_REQUEST_BYTES, toCallStatus } from "@stratalog/protocol";
import type { CallEnvironment } from "./call-environment.ts";
import type { Identify } from "./connection-principals.ts";
import type { UnaryAnswer } from "./methods/method.ts";
import { followingHints } from "./relay/follow-hints.ts";
import type { Relay } from "./relay/relay.ts";
import { runCall } from "./run-call.ts";

/** Longest duration of a unary call, whatever deadline the client sets. */
export const CALL_TIMEOUT_MS_MAX = 300_000;
/** About what one decoded element of a request takes of the heap. */
const ELEMENT_BYTES = 100;

interface UnaryDependencies {
  readonly identify: Identify;
  readonly requestMemory: ByteBudget;
  readonly heap: ByteBudget;
  readonly relay: Relay;
}

/** Adapts a unary method to grpc-js: memory, deadline, cancellation and status. */
export function unary(
  environment: CallEnvironment,
  method: UnaryAnswer<unknown, unknown>,
  { identify, requestMemory, heap, relay }: UnaryDependencies,
): handleUnaryCall<Buffer, unknown> {
  return (call, callback) => {
    const controller = new AbortController();
    call.once("cancelled", () => controller.abort());
    const [path, trailers] = [call.getPath(), new Metadata()];
    const { metadata, request: bytes } = call;
    const isSmall = bytes.length <= SMALL_REQUEST_BYTES;
    // A large request counts until its work has ended, which may be after the client has cancelled.
    let [heldBytes, heapBytes] = [0, 0];
    const decode = (): unknown => {
      if (isSmall) return decodeGrpcRequest(path, bytes).request;
      if (requestMemory.isExhausted || heap.isExhausted) {
        throw new CodedError("THROTTLED", "too many large requests wait on this broker; retry");
      }
      const { request, elementCount } = decodeGrpcRequest(path, bytes);
      [heldBytes, heapBytes] = [bytes.length, elementCount * ELEMENT_BYTES];
      requestMemory.take(heldBytes);
      heap.take(heapBytes);
      return request;
    };
    const mayAskForIdentity = isSmall && path.endsWith("/GetMetadata");
    const answer = followingHints(environment, relay, method, { metadata, path, trailers });
    runCall(environment, answer, {
      path,
      decode,
      timeoutMs: timeLeftMs(environment, call),
      controller,
      admit: () => identify({ metadata, request: mayAskForIdentity ? decode() : undefined }),
    })
      .finally(() => {
        requestMemory.release(heldBytes);
        heap.release(heapBytes);
      })
      .then(
        (response) => callback(null, response, trailers),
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
