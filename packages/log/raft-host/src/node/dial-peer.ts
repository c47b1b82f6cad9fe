import { connect, isIP, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { encodeHandshake, type Handshake } from "../core/handshake.ts";
import type { PeerAddress } from "../ports/peer-link.ts";
import type { PeerTls } from "./tcp-options.ts";

/**
 * Connects, and sends the first block of the handshake. With TLS the other side's certificate must
 * match its host name or address.
 */
export function dialPeer(address: PeerAddress, tls: PeerTls | undefined, first: Handshake): Socket {
  const options = { ...address, noDelay: true, keepAlive: true };
  const greet = (): void => void socket.write(encodeHandshake(first));
  // Routers find the broker by this name. It must not be an address (RFC 6066, section 3).
  const servername = isIP(address.host) === 0 ? address.host : "";
  const socket: Socket =
    tls === undefined
      ? connect(options, greet)
      : connectTls({ ...options, ...tls.current, servername }, greet);
  return socket;
}
