import { createServer, type ServerHttp2Stream } from "node:http2";
import type { Socket } from "node:net";
import { CodedError, machineTimers, SUBCODE } from "@stratalog/base";
import { toCallStatus } from "@stratalog/protocol";

/** The headers with which every response of gRPC begins. */
export const GRPC_RESPONSE = { ":status": 200, "content-type": "application/grpc" } as const;

/** Ends a call that grpc-js has not seen, and to which nothing was sent yet. */
export function refuseStream(stream: ServerHttp2Stream, error: unknown): void {
  if (stream.destroyed || stream.closed) return;
  const { code, details, metadata } = toCallStatus(error);
  const status = { "grpc-status": code, "grpc-message": encodeURI(details) };
  stream.respond(
    { ...GRPC_RESPONSE, ...status, ...metadata.toHttp2Headers() },
    { endStream: true },
  );
}

/**
 * Fails the first calls of a refused connection with the reason, and then closes it. A client
 * cannot tell a connection that is merely closed from a broker that is down.
 */
export function refuseCalls(socket: Socket, reason: string): void {
  const error = new CodedError("BROKER_NOT_AVAILABLE", `too many connections: ${reason}`, {
    details: { subcode: SUBCODE.tooManyConnections },
  });
  const server = createServer({ maxSessionMemory: 1, settings: { maxConcurrentStreams: 100 } });
  server.on("stream", (stream: ServerHttp2Stream) => {
    const { session } = stream;
    // The client's own errors no longer matter.
    stream.on("error", () => {});
    refuseStream(stream, error);
    // Calls that have arrived together all get the reason.
    machineTimers.endOfTurn(() => session?.close());
  });
  server.emit("connection", socket);
}
