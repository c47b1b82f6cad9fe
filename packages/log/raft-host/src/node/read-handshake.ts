import type { Socket } from "node:net";
import { decodeHandshake, type Handshake } from "../core/handshake.ts";

/** The first block of a connection, or why its bytes are none. */
export type ReadHandshake = Handshake | { readonly type: "malformed"; readonly reason: string };

/**
 * Reads the first block of a connection. Later bytes stay in the socket, which is paused when
 * `onRead` is called. The length in the block's header limits the memory that this takes.
 */
export function readHandshake(socket: Socket, onRead: (handshake: ReadHandshake) => void): void {
  let bytes: Buffer = Buffer.alloc(0);
  socket.on("data", function receive(chunk: Buffer) {
    bytes = Buffer.concat([bytes, chunk]);
    const decoding = decodeHandshake(bytes);
    if (decoding.kind === "incomplete") return;
    socket.off("data", receive).pause();
    if (decoding.kind === "malformed")
      return onRead({ type: "malformed", reason: decoding.reason });
    if (decoding.endPosition < bytes.length) socket.unshift(bytes.subarray(decoding.endPosition));
    onRead(decoding.handshake);
  });
}
