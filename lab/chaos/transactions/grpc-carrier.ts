import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  constants,
  createServer,
  type IncomingHttpHeaders,
  type ServerHttp2Stream,
} from "node:http2";
import type { Carrier } from "../../../test/kit/faults/tcp-balancer.ts";
import { answered, type HeldRequests, type RequestKind } from "./held-requests.ts";
import { onMessages } from "./messages.ts";

/** A flag for compression, and the length. */
const PREFIX_BYTES = 5;
const KIND_OF_METHOD: Readonly<Record<string, RequestKind>> = {
  AddToTransaction: "add",
  ProduceStream: "produce",
  CommitTransactionOffsets: "offsets",
  EndTransaction: "end",
};

const UNIMPLEMENTED = { "content-type": "application/grpc", "grpc-status": "12" };

const ignore = (): void => undefined;

/** gRPC, call by call. A held message arrives on its own connection, which stays open for it. */
export function grpcCarrier(held: HeldRequests): Carrier {
  return (client, broker, detach) => {
    // The session closes the two sides.
    detach();
    let isHolding = false;
    const session = connect("http://127.0.0.1", { createConnection: () => broker });
    session.on("error", ignore).on("close", () => client.destroy());
    client.on("close", () => isHolding || session.destroy());

    const carryCall = (call: ServerHttp2Stream, headers: IncomingHttpHeaders): void => {
      call.on("error", ignore);
      // Without a call stream the SDK makes unary calls, which can be held one by one.
      if (headers[":path"]?.includes(".CallService/") === true) {
        call.respond(UNIMPLEMENTED, { endStream: true });
        return;
      }
      const kind = KIND_OF_METHOD[headers[":path"]?.split("/").at(-1) ?? ""];
      // The call begins with its first message, so the deadline of a held one has not passed.
      let onward: ClientHttp2Stream | undefined;
      const opened = (): ClientHttp2Stream | undefined => {
        if (session.closed || session.destroyed) return void client.destroy();
        onward ??= passOn(call, session, headers);
        return onward.destroyed ? undefined : onward;
      };
      call.on("end", () => isHolding || opened()?.end());
      call.on("close", () => isHolding || onward?.close(constants.NGHTTP2_CANCEL));
      onMessages(call, PREFIX_BYTES, (message) => {
        if (isHolding) return;
        const deliver = async (): Promise<boolean> => {
          const stream = opened()?.end(message);
          if (stream === undefined) return false;
          return answered(stream, "data", "end").finally(() => session.destroy());
        };
        isHolding = held.offer(kind, message, { deliver });
        if (isHolding) client.destroy();
        else opened()?.write(message);
      });
    };
    createServer().on("stream", carryCall).on("sessionError", ignore).emit("connection", client);
  };
}

/** Opens the same call at the broker, and passes its answers back. */
function passOn(
  call: ServerHttp2Stream,
  session: ClientHttp2Session,
  headers: IncomingHttpHeaders,
): ClientHttp2Stream {
  const onward = session.request(headers, { endStream: false });
  const isOpen = (): boolean => !call.closed && !call.destroyed;
  let hasStatus = false;
  onward.on("error", ignore);
  onward.on("response", (answer) => {
    hasStatus = answer["grpc-status"] !== undefined;
    if (isOpen()) call.respond(answer, { endStream: hasStatus, waitForTrailers: !hasStatus });
  });
  onward.on("data", (chunk: Buffer) => isOpen() && call.write(chunk));
  onward.on("trailers", (trailers) => {
    hasStatus = true;
    call.once("wantTrailers", () => isOpen() && call.sendTrailers(trailers));
  });
  const finish = (): void => {
    if (!isOpen() || call.writableEnded) return;
    if (hasStatus) call.end();
    else call.destroy(new Error("the broker's side has ended"));
  };
  return onward.on("end", finish).on("close", finish);
}
