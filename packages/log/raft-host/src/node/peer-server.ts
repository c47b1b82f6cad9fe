import { createServer, type Server, type Socket } from "node:net";
import { createServer as createTlsServer } from "node:tls";
import type { RefusalLog } from "@stratalog/base";
import { protocolOf, TLS_MISMATCH } from "../core/handshake.ts";
import { certificateRefusal } from "./certificate-refusal.ts";
import type { TcpPeerLinkOptions } from "./tcp-options.ts";

/** The listening side of a peer link. */
export interface PeerServer {
  readonly server: Server;
  /** Closes connections in their TLS handshake, and stops following the certificate files. */
  stop(): void;
}

export interface PeerServerOptions extends Pick<TcpPeerLinkOptions, "timers" | "tls"> {
  readonly warnings: RefusalLog;
  readonly handshakeTimeoutMs: number;
  /** Connections that may be in their TLS handshake at one time. */
  readonly handshakeCountMax: number;
  /**
   * Takes over a connection, after its TLS handshake if it has one. `refusal` says why the peer is
   * not accepted. If it is set, the connection may be used only to send that reason.
   */
  readonly accept: (socket: Socket, refusal: string | undefined) => void;
}

/** Creates a server for peers, encrypted when `tls` is set. It does not listen yet. */
export function createPeerServer(options: PeerServerOptions): PeerServer {
  const { tls, warnings, accept } = options;
  if (tls === undefined) {
    return { server: createServer((socket) => accept(socket, undefined)), stop: () => {} };
  }
  const warn = (reason: string, address: string | undefined): void =>
    warnings.warn(
      `${reason} ${address}`,
      { reason, address },
      "a peer connection failed its TLS handshake",
    );
  const handshakes = new Set<Socket>();
  const secure = createTlsServer({
    ...tls.current,
    requestCert: tls.requiresClientCertificate,
    // Checked below: TLS itself would end the connection without a reason for the other side.
    rejectUnauthorized: false,
    handshakeTimeout: options.handshakeTimeoutMs,
  });
  // The first byte is read before TLS gets it, so that a broker without TLS can learn the reason.
  const server = createServer((socket) => {
    if (handshakes.size >= options.handshakeCountMax) {
      warn("too many are under way; see peer.max.handshakes", socket.remoteAddress);
      socket.destroy();
      return;
    }
    handshakes.add(socket);
    socket.once("close", () => handshakes.delete(socket));
    peekFirstByte(socket, options, (firstByte) => {
      if (protocolOf(firstByte) !== "plain") return void secure.emit("connection", socket);
      handshakes.delete(socket);
      warn(TLS_MISMATCH, socket.remoteAddress);
      accept(socket, TLS_MISMATCH);
    });
  });
  secure.on("secureConnection", (socket) => {
    // An encrypted socket has no reference to its TCP connection. Both have the same remote end.
    for (const open of handshakes) if (hasSameEnd(open, socket)) handshakes.delete(open);
    const refusal = tls.requiresClientCertificate
      ? certificateRefusal(socket, tls.brokerNames)
      : undefined;
    if (refusal !== undefined) warn(refusal, socket.remoteAddress);
    accept(socket, refusal);
  });
  secure.on("tlsClientError", (error, socket) => {
    warn(error.message, socket.remoteAddress);
    socket.destroy();
  });
  const stopFollowingCertificates = tls.onChange(() => secure.setSecureContext(tls.current));
  return {
    server,
    stop: () => {
      stopFollowingCertificates();
      for (const socket of handshakes) socket.destroy();
    },
  };
}

/** Leaves the byte in the socket. Closes a socket that ends or stays silent instead. */
function peekFirstByte(
  socket: Socket,
  { timers, handshakeTimeoutMs }: PeerServerOptions,
  onByte: (byte: number) => void,
): void {
  const close = (): void => void socket.destroy();
  const timer = timers.after(handshakeTimeoutMs, close);
  socket.on("error", close).once("close", () => timer.cancel());
  socket.once("readable", () => {
    timer.cancel();
    const chunk = socket.read() as Buffer | null;
    if (chunk === null) return close();
    socket.unshift(chunk);
    onByte(chunk.readUInt8(0));
  });
}

function hasSameEnd(a: Socket, b: Socket): boolean {
  return a.remotePort === b.remotePort && a.remoteAddress === b.remoteAddress;
}
