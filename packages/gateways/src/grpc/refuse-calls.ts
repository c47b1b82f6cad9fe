import { createServer } from "node:http2";
import type { Socket } from "node:net";
import { CodedError, machineTimers, SUBCODE } from "@stratalog/base";
import { toCallStatus } from "@stratalog/protocol";

/**
 * Fails the first calls of a refused connection with the reason, and then closes it. A client
 * cannot tell a connection that is merely closed from a broker that is down.
 */
export function refuseCalls(socket: Socket, reason: string): void {
  const error = new CodedError("BROKER_NOT_AVAILABLE", `too many connections: ${reason}`, {
    details: { subcode: SUBCODE.tooManyConnections },
  });
  const { code, details, metadata } = toCallStatus(error);
  const headers = {
    ":status": 200,
    "content-type": "application/grpc",
    "grpc-status": code,
    "grpc-message": encodeURI(details),
    ...metadata.toHttp2Headers(),
  };
  const server = createServer({ maxSessionMemory: 1, settings: { maxConcurrentStreams: 100 } });
  server.on("stream", (stream) => {
    const { session } = stream;
    // The client's own errors no longer matter.
    stream.on("error", () => {});
    if (!stream.destroyed && !stream.closed) stream.respond(headers, { endStream: true });
    // Calls that have arrived together all get the reason.
    machineTimers.endOfTurn(() => session?.close());
  });
  server.emit("connection", socket);
}
