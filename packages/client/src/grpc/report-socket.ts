import type { Socket } from "node:net";
import type { ConnectionGuard } from "../ports/checkable-connection.ts";

/** Tells a guard of a new socket, and later of its end. */
export function reportSocket(
  guard: Partial<ConnectionGuard>,
  session: { once(event: "goaway", listener: () => void): unknown },
  socket: Socket,
): void {
  let isLeaving = false;
  guard.noteOpened?.(socket);
  // A broker that stops gives up its address first, and then finishes its calls.
  session.once("goaway", () => {
    isLeaving = true;
    guard.noteClosed?.(socket);
  });
  socket.once("close", (hadError) => {
    guard.noteClosed?.(socket);
    // A socket that the broker never served, as at its limit on connections, says nothing of others.
    if (hadError && !isLeaving && socket.bytesRead > 0) guard.noteBroken?.();
  });
}
