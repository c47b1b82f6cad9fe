import {
  type ClientHttp2Stream,
  constants,
  type OutgoingHttpHeaders,
  type ServerHttp2Stream,
} from "node:http2";
import type { Duplex } from "node:stream";
import { status as Status } from "@grpc/grpc-js";
import type { CallGuard } from "../../sockets/call-guard.ts";
import { GRPC_RESPONSE } from "../refuse-calls.ts";
import { TUNNEL_WINDOW_BYTES } from "./client-tunnels.ts";

/** A side is not read while this much of it waits for the other side. */
const WAITING_BYTES_MAX = 256 * 1024;

/** A status without one of our errors, which clients take for a broken connection. */
const BROKEN = {
  "grpc-status": Status.UNAVAILABLE,
  "grpc-message": "the connection between the entry and the broker of this call has ended",
};

/** Resets that tell the client more than a broken connection does. */
const PASSED_RESETS: ReadonlySet<number> = new Set([
  constants.NGHTTP2_REFUSED_STREAM,
  constants.NGHTTP2_ENHANCE_YOUR_CALM,
]);

interface PipeDependencies {
  /** Counts the memory of the response, and ends the call if the client stops reading. */
  readonly guard: CallGuard;
  readonly onRelayed: (sizeBytes: number) => void;
}

/** Joins a client's stream to the one opened for it in a tunnel, without reading either. */
export function pipeCall(
  client: ServerHttp2Stream,
  target: ClientHttp2Stream,
  deps: PipeDependencies,
): void {
  target.on("error", () => {});
  // Unlike `close`, this does not end the request first, which would make it look complete.
  client.once("close", () => target.destroy(new Error("the client has ended the call")));
  pipeRequest(client, target, deps);
  pipeResponse(client, target, deps);
}

function pipeRequest(
  client: ServerHttp2Stream,
  target: ClientHttp2Stream,
  deps: PipeDependencies,
): void {
  const onWritten = (): void => {
    if (!isCongested(target)) client.resume();
  };
  client.on("data", (chunk: Buffer) => {
    if (!target.writable) return;
    deps.onRelayed(chunk.length);
    target.write(chunk, onWritten);
    if (isCongested(target)) client.pause();
  });
  client.once("end", () => {
    if (!client.closed) target.end();
  });
  target.once("close", () => client.resume());
}

function pipeResponse(
  client: ServerHttp2Stream,
  target: ClientHttp2Stream,
  { guard, onRelayed }: PipeDependencies,
): void {
  let received: OutgoingHttpHeaders | undefined;
  /** The target's status counts only once all messages before it were passed on. */
  let status: OutgoingHttpHeaders = BROKEN;
  const finish = (): void => {
    if (!client.writable || client.closed) return;
    if (client.headersSent) client.end();
    else client.respond({ ...GRPC_RESPONSE, ...status }, { endStream: true });
  };
  target.once("response", (headers, flags) => {
    const endStream = (flags & constants.NGHTTP2_FLAG_END_STREAM) !== 0;
    // These headers are the trailers too. A reset for each refusal would get the tunnel closed.
    if (endStream) received = headers;
    if (!client.writable || client.closed) return;
    client.respond(headers, { endStream, waitForTrailers: !endStream });
    // Node may have the first bytes before it has emitted the headers.
    target.on("data", pass);
  });
  function pass(chunk: Buffer): void {
    if (!client.writable) return;
    onRelayed(chunk.length);
    guard.addAnswer(chunk.length);
    client.write(chunk, () => {
      guard.removeAnswer(chunk.length);
      if (isCongested(client) || !target.isPaused()) return;
      guard.setStateBytes(0);
      target.resume();
    });
    if (received !== undefined || !isCongested(client)) return;
    // The target goes on until the stream's window is full.
    guard.setStateBytes(TUNNEL_WINDOW_BYTES);
    target.pause();
  }
  target.once("trailers", (trailers) => {
    received = trailers;
    // The rest has arrived, and would be lost with the tunnel if it stayed in the target's stream.
    guard.setStateBytes(0);
    target.resume();
  });
  target.once("end", () => {
    if (received === undefined) return void target.destroy();
    status = received;
    // The call is over, and this closes its stream without a reset.
    target.end();
    finish();
  });
  target.once("close", () => {
    if (PASSED_RESETS.has(target.rstCode)) client.close(target.rstCode);
    else finish();
  });
  client.once("wantTrailers", () => client.sendTrailers(status));
}

function isCongested({ writableLength }: Duplex): boolean {
  return writableLength > WAITING_BYTES_MAX;
}
