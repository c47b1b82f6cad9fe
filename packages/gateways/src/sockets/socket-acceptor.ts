import { createServer, type Server, type Socket } from "node:net";
import { createServer as createTlsServer } from "node:tls";
import { clientAddress } from "./client-address.ts";
import type { ConnectionCounter } from "./connection-counter.ts";
import { followCertificates, type ListenerTls, tlsServerOptions } from "./listener-tls.ts";

/** Limits and parts of an acceptor. */
export interface SocketAcceptorOptions {
  /** Undefined: no encryption. */
  readonly tls: ListenerTls | undefined;
  /** Protocol that encrypted clients must negotiate (ALPN); undefined: none. */
  readonly protocol: string | undefined;
  /** Time for a TLS handshake. */
  readonly handshakeTimeoutMs: number;
  readonly counter: ConnectionCounter;
  /** Receives each socket after its TLS handshake. */
  readonly accept: (socket: Socket) => void;
}

/** Most TLS handshakes at a time. Each costs processor time for a signature. */
export const HANDSHAKES_MAX = 256;

/** Accepts and counts sockets, and performs the TLS handshake. The caller binds its server. */
export class SocketAcceptor {
  readonly server: Server;
  readonly #handshakes = new Set<Socket>();
  #stopFollowing: () => void = () => {};

  constructor(options: SocketAcceptorOptions) {
    const { tls, counter, accept } = options;
    this.server =
      tls === undefined
        ? createServer({ noDelay: true }, (socket) => {
            if (counter.admit(socket)) accept(socket);
            else socket.destroy();
          })
        : this.#createTlsServer(options, tls);
  }

  /** Refuses new sockets. Resolves when the accepted ones are closed. */
  close(): Promise<void> {
    this.#stopFollowing();
    for (const socket of this.#handshakes) socket.destroy();
    return new Promise((resolve) => {
      // The only possible error is that the server was not listening.
      this.server.close(() => resolve());
    });
  }

  #createTlsServer(options: SocketAcceptorOptions, tls: ListenerTls): Server {
    const { handshakeTimeoutMs, protocol, counter, accept } = options;
    const server = createTlsServer({
      ...tlsServerOptions(tls, handshakeTimeoutMs),
      ...(protocol === undefined ? {} : { ALPNProtocols: [protocol] }),
      noDelay: true,
    });
    server.on("connection", (socket: Socket) => {
      const isCrowded = this.#handshakes.size >= HANDSHAKES_MAX;
      if (isCrowded) {
        counter.refuse(clientAddress(socket), `${HANDSHAKES_MAX} TLS handshakes are under way`);
      }
      if (isCrowded || !counter.admit(socket)) {
        socket.destroy();
        return;
      }
      this.#handshakes.add(socket);
      socket.once("close", () => this.#handshakes.delete(socket));
    });
    server.on("secureConnection", (socket) => {
      // `followCertificates` has refused its certificate.
      if (socket.destroyed) return;
      // Node does not link an encrypted socket to its plain one, so they are matched by the
      // client's address and port.
      for (const open of this.#handshakes) {
        if (hasSamePeer(open, socket)) this.#handshakes.delete(open);
      }
      if (protocol === undefined || socket.alpnProtocol === protocol) return accept(socket);
      counter.refuse(clientAddress(socket), `the client does not offer ${protocol} by ALPN`);
      socket.destroy();
    });
    this.#stopFollowing = followCertificates(server, tls, (address, reason) =>
      counter.refuse(address, reason),
    );
    return server;
  }
}

function hasSamePeer(a: Socket, b: Socket): boolean {
  return a.remotePort === b.remotePort && a.remoteAddress === b.remoteAddress;
}
