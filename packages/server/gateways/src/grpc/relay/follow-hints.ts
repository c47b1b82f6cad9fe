import {
  type ClientHttp2Stream,
  constants,
  type Http2Session,
  type IncomingHttpHeaders,
} from "node:http2";
import { Metadata } from "@grpc/grpc-js";
import { CodedError, HINTS_MAX, hintedBroker, SUBCODE } from "@stratalog/base";
import {
  BROKER_HEADER,
  CLUSTER_HEADER,
  encodedResponse,
  fromCallError,
  MESSAGE_PREFIX_BYTES,
  methodAt,
  writeMessage,
} from "@stratalog/protocol";
import type { Call } from "@stratalog/services";
import type { CallEnvironment } from "../call-environment.ts";
import type { Answer, UnaryAnswer } from "../methods/method.ts";
import { notRelayed } from "./client-tunnels.ts";
import type { Relay } from "./relay.ts";

interface UnaryCall {
  readonly path: string;
  readonly metadata: Metadata;
  readonly trailers: Metadata;
}

/**
 * Makes a unary call of a client without routing work at any broker. When this broker's answer
 * names the leader or coordinator, the call is repeated there. `trailers` gets the broker's id.
 */
export function followingHints(
  environment: CallEnvironment,
  relay: Relay,
  method: UnaryAnswer<unknown, unknown>,
  { path, metadata, trailers }: UnaryCall,
): Answer<unknown, unknown> {
  // A guard's key for its connection is the HTTP/2 session.
  const connection = environment.guards.of(metadata).connection as Http2Session | undefined;
  if (connection === undefined || routesItself(metadata)) return method.answer;
  const { services, clock, metrics } = environment;
  const { requestSerialize, responseDeserialize } = methodAt(path);
  const ask = async (target: number, request: unknown, leftMs: number, call: Call) => {
    const stream = await relay.request(connection, target, {
      ...metadata.toHttp2Headers(),
      ":method": "POST",
      ":path": path,
      "content-type": "application/grpc",
      // The request is encoded again, so its length may differ from the one that the client stated.
      "content-length": undefined,
      "grpc-timeout": `${Math.max(1, Math.floor(leftMs))}m`,
      te: "trailers",
    });
    const message = requestSerialize(request);
    const response = await exchange(stream, message, target, call.signal);
    metrics.relayed(message.length + response.length);
    return method.leaderIn ? (responseDeserialize(response) as object) : encodedResponse(response);
  };
  return async (request, call) => {
    const deadlineMs = clock.monotonicMs() + call.timeoutMs;
    let answer = Promise.try(() => method.answer(request, call));
    for (let hintCount = 0; hintCount < HINTS_MAX; hintCount++) {
      const target = await answer.then((response) => method.leaderIn?.(response), hintedBroker);
      if (target === undefined || target === services.brokerId) break;
      const next = ask(target, request, deadlineMs - clock.monotonicMs(), call);
      // Without a relay the client gets the hint, and can follow it itself.
      if (await next.then(() => false, isNotRelayed)) break;
      trailers.set(BROKER_HEADER, String(target));
      answer = next;
    }
    return await answer;
  };
}

/** SDKs learn of new leaders from these refusals, and would otherwise be relayed for ever. */
function routesItself(metadata: Metadata): boolean {
  return metadata.get(CLUSTER_HEADER).length + metadata.get(BROKER_HEADER).length > 0;
}

function isNotRelayed(error: unknown): boolean {
  return CodedError.is(error) && error.details["subcode"] === SUBCODE.notRelayed;
}

/** Sends a request, and resolves with the encoded response. */
async function exchange(
  stream: ClientHttp2Stream,
  request: Buffer,
  target: number,
  signal: AbortSignal,
): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let status: IncomingHttpHeaders = {};
  const cancel = (): void => void stream.destroy(new Error("the call was cancelled"));
  stream.on("error", () => {});
  stream.on("response", (headers) => (status = headers));
  stream.on("trailers", (headers) => (status = headers));
  stream.on("data", (chunk: Buffer) => chunks.push(chunk));
  writeMessage(stream, [request]);
  stream.end();
  if (signal.aborted) cancel();
  signal.addEventListener("abort", cancel);
  await new Promise((resolve) => stream.once("close", resolve));
  signal.removeEventListener("abort", cancel);
  const code = Number(status["grpc-status"]);
  if (code === 0) return Buffer.concat(chunks).subarray(MESSAGE_PREFIX_BYTES);
  if (stream.rstCode === constants.NGHTTP2_REFUSED_STREAM)
    throw notRelayed(target, "it is closing");
  if (Number.isNaN(code)) {
    const message = `the relayed call to broker ${target} got no answer, and may have taken effect`;
    throw new CodedError("REQUEST_TIMED_OUT", message, { outcomeUnknown: true });
  }
  const details = decodeURIComponent(String(status["grpc-message"] ?? ""));
  const metadata = Metadata.fromHttp2Headers(status);
  throw fromCallError(Object.assign(new Error(details), { code, details, metadata }));
}
