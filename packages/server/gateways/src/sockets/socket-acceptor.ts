import { createServer, type Server, type Socket } from "node:net";
import { createServer as createTlsServer } from "node:tls";
import { backgroundTimers } from "@stratalog/base";
import { clientAddress } from "./client-address.ts";
import type { ConnectionCounter } from "./connection-counter.ts";
import { followCertificates, type ListenerTls, tlsServerOptions } from "./listener-tls.ts";

/** Limits and dependencies of an acceptor. */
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
  /** Tells a client why its connection is refused. Default: the socket is closed at once. */
  readonly explain?: (socket: Socket, reason: string) => void;
  /** The longest time for which a socket stays open for `explain`. */
  readonly explainMs?: number;
}

/** Most TLS handshakes at a time. Each costs processor time for a signature. */
export const HANDSHAKES_MAX = 256;
/** Refused sockets that stay open for their explanation. */
const EXPLAINING_MAX = 64;

/** Accepts and counts sockets, and performs the TLS handshake. The caller binds its server. */
export class SocketAcceptor {
  readonly server: Server;
  readonly #options: SocketAcceptorOptions;
  readonly #handshakes = new Set<Socket>();
  /** The reason of each refused socket that is still open. */
  readonly #refusals = new Map<Socket, string>();
  #stopFollowing: () => void = () => {};

  constructor(options: SocketAcceptorOptions) {
    const { tls } = options;
    this.#options = options;
    this.server =
      tls === undefined
        ? createServer({ noDelay: true }, (socket) => this.adopt(socket))
        : this.#createTlsServer(options, tls);
  }

  /** Takes a socket that needs no handshake, within the limits on connections. */
  adopt(socket: Socket): void {
    if (this.#keeps(socket)) this.#handOver(socket, this.#refusals.get(socket));
    else socket.destroy();
  }

  /** Refuses new sockets. Resolves when the accepted ones are closed. */
  close(): Promise<void> {
    this.#stopFollowing();
    for (const socket of [...this.#handshakes, ...this.#refusals.keys()]) socket.destroy();
    return new Promise((resolve) => {
      // The only possible error is that the server was not listening.
      this.server.close(() => resolve());
    });
  }

  /** Whether a new socket stays open, for `accept` or for `explain`. */
  #keeps(socket: Socket): boolean {
    const refusal = this.#options.counter.admit(socket);
    if (refusal === undefined) return true;
    const { explain, explainMs = 0 } = this.#options;
    if (explain === undefined || this.#refusals.size >= EXPLAINING_MAX) return false;
    this.#refusals.set(socket, refusal);
    const timer = backgroundTimers.after(explainMs, () => socket.destroy());
    socket.once("close", () => {
      timer.cancel();
      this.#refusals.delete(socket);
    });
    return true;
  }

  #handOver(socket: Socket, refusal: string | undefined): void {
    if (refusal === undefined) return this.#options.accept(socket);
    // An `error` event without a listener would end the process.
    socket.on("error", () => {});
    this.#options.explain?.(socket, refusal);
  }

  #createTlsServer(options: SocketAcceptorOptions, tls: ListenerTls): Server {
    const { handshakeTimeoutMs, protocol, counter } = options;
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
      if (isCrowded || !this.#keeps(socket)) {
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
      const plain = [...this.#handshakes].find((open) => hasSamePeer(open, socket));
      // Its client has gone already.
      if (plain === undefined) return void socket.destroy();
      this.#handshakes.delete(plain);
      if (protocol === undefined || socket.alpnProtocol === protocol) {
        return this.#handOver(socket, this.#refusals.get(plain));
      }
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
