import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { Socket } from "node:net";
import { type CodedError, type Logger, RefusalLog, type Time } from "@stratalog/base";
import {
  bindListener,
  clientAddress,
  followCertificates,
  HttpConnections,
  type ListenerTls,
  logRefusedConnection,
  type FaultAnswer,
  type RequestFault,
  tlsServerOptions,
} from "@stratalog/gateways";
import { GATEWAY_LIMITS } from "../core/limits.ts";
import { badRequest, problemOf } from "../core/problem.ts";
import { Exchange } from "./exchange.ts";

const HEADERS_MS = 10_000;

const SERVER_LIMITS = {
  maxHeaderSize: GATEWAY_LIMITS.headerBytes,
  headersTimeout: HEADERS_MS,
  requestTimeout: GATEWAY_LIMITS.stalledMs,
  connectionsCheckingInterval: 2_000,
  // Envoy reuses a connection for up to an hour, and a proxy answers 502 if the server closes first.
  keepAliveTimeout: 65 * 60_000,
};

/** Where to listen, and what answers. */
export interface GatewayListenerOptions {
  readonly host: string;
  readonly port: number;
  readonly tls: ListenerTls | undefined;
  readonly connectionsMax: number;
  readonly handle: (exchange: Exchange) => Promise<void>;
  readonly logger: Logger;
  readonly time: Time;
}

/** The gateway's port: its connections, and the exchanges that are open on them. */
export class GatewayListener {
  readonly #options: GatewayListenerOptions;
  readonly #server: Server;
  readonly #connections: HttpConnections;
  readonly #refusals: RefusalLog;
  /** By connection, because Node emits no `close` for a response that waits behind another. */
  readonly #exchanges = new Map<Socket, Set<Exchange>>();
  #stopReason: CodedError | undefined;
  #stopFollowingCertificates: () => void = () => {};

  constructor(options: GatewayListenerOptions) {
    this.#options = options;
    this.#connections = new HttpConnections(options.connectionsMax);
    this.#refusals = new RefusalLog(options.logger, options.time.clock);
    this.#server = this.#createServer()
      .on("connection", (socket: Socket) => this.#admit(socket))
      .on("request", (request, response) => this.#begin(request, response, "nothing"))
      .on("checkContinue", (request, response) => this.#begin(request, response, "continue"))
      .on("checkExpectation", (request, response) => this.#begin(request, response, "other"))
      // The sockets of a server that listens on a port are TCP sockets.
      .on("clientError", (error, socket) =>
        this.#connections.endBroken(error, socket as Socket, refusalOf),
      );
    // Before version 26, Node drops further headers in silence. One more shows that there were some.
    this.#server.maxHeadersCount = GATEWAY_LIMITS.headerCount + 1;
  }

  get openCount(): number {
    return [...this.#exchanges.values()].reduce((count, { size }) => count + size, 0);
  }

  /** Binds and resolves with the port. Rejects with ADDRESS_IN_USE or INVALID_CONFIG. */
  start(): Promise<number> {
    return bindListener(this.#server, this.#options);
  }

  /** Ends reads at once, and lets writes finish. Resolves when all connections have closed. */
  drain(reason: CodedError): Promise<void> {
    this.#stopReason = reason;
    this.#stopFollowingCertificates();
    // The only possible error is that the server was not listening.
    const closed = new Promise<void>((resolve) => void this.#server.close(() => resolve()));
    for (const [socket, exchanges] of this.#exchanges) {
      for (const exchange of exchanges) this.#wrapUp(exchange, reason);
      if (exchanges.size === 0) socket.end();
    }
    return closed;
  }

  closeConnections(): void {
    this.#server.closeAllConnections();
  }

  #createServer(): Server {
    const { tls } = this.#options;
    if (tls === undefined) return createServer(SERVER_LIMITS);
    const server = createTlsServer({ ...SERVER_LIMITS, ...tlsServerOptions(tls, HEADERS_MS) });
    this.#stopFollowingCertificates = followCertificates(server, tls, (address, reason) =>
      logRefusedConnection(this.#refusals, address, reason),
    );
    return server;
  }

  #admit(socket: Socket): void {
    if (this.#connections.admit(socket)) return;
    const reason = `the gateway has ${this.#options.connectionsMax} connections; raise its --memory`;
    logRefusedConnection(this.#refusals, clientAddress(socket), reason);
    socket.destroy();
  }

  #begin(
    request: IncomingMessage,
    response: ServerResponse,
    expects: "nothing" | "continue" | "other",
  ): void {
    if (!this.#connections.admitRequest(request, response)) return;
    const { socket } = request;
    const { timers } = this.#options.time;
    const exchange = new Exchange(request, response, {
      timers,
      expectsContinue: expects === "continue",
    });
    const exchanges = this.#exchangesOn(socket).add(exchange);
    response.on("close", () => {
      exchanges.delete(exchange);
      exchange.close();
      if (this.#stopReason !== undefined && exchanges.size === 0) socket.destroySoon();
    });
    if (this.#stopReason !== undefined) this.#wrapUp(exchange, this.#stopReason);
    if (request.rawHeaders.length > 2 * GATEWAY_LIMITS.headerCount) {
      this.#wrapUp(exchange, headTooLarge());
    }
    if (expects === "other") exchange.interrupt(badRequest("Expect must be 100-continue", 417));
    void this.#options.handle(exchange);
  }

  #exchangesOn(socket: Socket): Set<Exchange> {
    const known = this.#exchanges.get(socket);
    if (known !== undefined) return known;
    const exchanges = new Set<Exchange>();
    this.#exchanges.set(socket, exchanges);
    socket.once("close", () => {
      this.#exchanges.delete(socket);
      for (const exchange of exchanges) exchange.close();
    });
    return exchanges;
  }

  #wrapUp(exchange: Exchange, reason: CodedError): void {
    if (!exchange.response.headersSent) exchange.response.setHeader("connection", "close");
    exchange.interrupt(reason);
  }
}

function refusalOf(fault: RequestFault, code: string): FaultAnswer {
  const problem = problemOf(errorOf(fault, code), "read");
  const body = JSON.stringify(problem);
  return { status: problem.status, contentType: "application/problem+json", body };
}

function errorOf(fault: RequestFault, code: string): CodedError {
  if (fault === "tooSlow") return badRequest("the request took too long", 408);
  if (fault === "headTooLarge") return headTooLarge();
  return badRequest(`this is not HTTP/1 (${code}): check the scheme, and percent-encode the URL`);
}

/** Names both limits, because Node 26 reports them with one code. */
function headTooLarge(): CodedError {
  const { headerCount, headerBytes } = GATEWAY_LIMITS;
  const limits = `a request may have ${headerCount} headers, and ${headerBytes} bytes in them and its URL`;
  return badRequest(`${limits}: put further headers of records into a batch's lines`, 431);
}
