import {
  createServer,
  type IncomingMessage,
  type RequestListener,
  type Server,
  type ServerOptions,
  type ServerResponse,
} from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { NEEDS } from "@stratalog/access";
import {
  backgroundTimers,
  CodedError,
  type Logger,
  machineClock,
  present,
  RefusalLog,
} from "@stratalog/base";
import { bindListener } from "../sockets/bind-listener.ts";
import { clientAddress } from "../sockets/client-address.ts";
import { followCertificates, type ListenerTls, tlsServerOptions } from "../sockets/listener-tls.ts";
import { logRefusedConnection } from "../sockets/refused-connection.ts";
import { failureStatus } from "./failure-status.ts";
import { HttpConnections, type RequestFault } from "./http-connections.ts";
import type { HttpAuthenticator, PageReader } from "./http-authenticator.ts";
import { type HttpPath, isPathOf, PATH_OPERATIONS } from "./path-operations.ts";

/** Response of a page. */
export interface Page {
  readonly status: number;
  readonly contentType: string;
  readonly body: string | Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
  /** A reason for the log, when the remedy is with the operator. */
  readonly refusal?: string;
}

/** Answers the requests for all paths that have no page. The listener sends the answer. */
export interface Site {
  answer(path: string, request: IncomingMessage, response: ServerResponse): Promise<Page>;
}

/** Pages by path, for example "/healthz". An exception is logged and answered with status 500. */
export type Pages = {
  readonly [Path in HttpPath]?: (
    query: URLSearchParams,
    reader: PageReader,
  ) => Page | Promise<Page>;
};

/** Address and pages of a listener. */
export interface HttpListenerOptions {
  readonly host: string;
  /** 0: any free port. */
  readonly port: number;
  readonly pages: Pages;
  /** Without an authenticator, pages that need a right fail. */
  readonly authenticator?: Pick<HttpAuthenticator, "demand">;
  /** Default: other paths are not found. */
  readonly site?: Site | undefined;
  readonly logger: Logger;
  /** Default: no encryption. */
  readonly tls?: ListenerTls | undefined;
  /** Concurrent connections. Default 256. */
  readonly connectionsMax?: number;
  /** Time to receive a request, including its headers. Default 5,000. */
  readonly requestMs?: number;
}

const CONNECTIONS_MAX_DEFAULT = 256;
/**
 * Limit for the headers of one request, as Node counts them. Beside a token they hold cookies that
 * no page reads: those of a login proxy, and of every other port of the host.
 */
export const HEADER_BYTES_MAX = 32 * 1024;
const REQUEST_MS_DEFAULT = 5_000;
/** The path whose bodies hold records, and how many times `requestMs` they get in addition. */
const UPLOAD_PATH: HttpPath = "/api/v1/calls";
const UPLOAD_GRACE_FACTOR = 5;
/** Load balancers reuse a connection for up to a minute, and answer 502 if the server closes it first. */
const KEEP_ALIVE_MS = 75_000;
/** A client that takes nothing of its answer for this long loses its connection. */
const STALLED_MS = 30_000;

function boundsOf(requestMs: number): ServerOptions {
  return {
    maxHeaderSize: HEADER_BYTES_MAX,
    headersTimeout: requestMs,
    requestTimeout: requestMs,
    // By default Node checks these timeouts only every 30 s.
    connectionsCheckingInterval: Math.ceil(requestMs / 5),
    keepAliveTimeout: KEEP_ALIVE_MS,
  };
}

/** The port for operators: a few pages, and the console. */
export class HttpListener {
  readonly #options: HttpListenerOptions;
  readonly #server: Server;
  readonly #refusals: RefusalLog;
  readonly #connections: HttpConnections;
  /** Requests for `UPLOAD_PATH` that the site has neither refused nor answered. */
  readonly #uploads = new WeakMap<Duplex, IncomingMessage>();
  #stopFollowingCertificates: () => void = () => {};

  constructor(options: HttpListenerOptions) {
    this.#options = options;
    this.#refusals = new RefusalLog(options.logger, machineClock);
    const answer = (request: IncomingMessage, response: ServerResponse): void => {
      if (!this.#connections.admitRequest(request, response)) return;
      this.#answer(request, response).catch((error: unknown) => {
        options.logger.error({ err: error, path: pathOf(request) }, "a page failed");
        if (!response.headersSent) respond(response, plain(500, "internal error"));
        else response.destroy();
      });
    };
    this.#server = this.#createServer(answer);
    const { connectionsMax = CONNECTIONS_MAX_DEFAULT } = options;
    this.#connections = new HttpConnections(connectionsMax);
    this.#server.on("connection", (socket: Socket) => {
      if (this.#connections.admit(socket)) return;
      const reason = `the port has ${connectionsMax} connections, the limit of http.max.connections`;
      logRefusedConnection(this.#refusals, clientAddress(socket), reason);
      socket.destroy();
    });
    this.#server.timeout = STALLED_MS;
    // The sockets of a server that listens on a port are TCP sockets.
    this.#server.on("clientError", (error, socket) => this.#onClientError(error, socket as Socket));
  }

  /** Binds and resolves with the port. Rejects with ADDRESS_IN_USE or INVALID_CONFIG. */
  start(): Promise<number> {
    return bindListener(this.#server, this.#options);
  }

  /** Closes all connections immediately; no page takes long. */
  stop(): Promise<void> {
    this.#stopFollowingCertificates();
    return new Promise((resolve) => {
      // The only possible error is that the server was not listening.
      this.#server.close(() => resolve());
      this.#server.closeAllConnections();
    });
  }

  #onClientError(error: NodeJS.ErrnoException, socket: Socket): void {
    if (error.code === "ERR_HTTP_REQUEST_TIMEOUT" && this.#extendUpload(socket)) return;
    this.#connections.endBroken(error, socket, (fault, code) => {
      const { status, reason, advice } = explain(fault, code);
      logRefusedConnection(this.#refusals, clientAddress(socket), reason);
      return plain(status, `${reason}: ${advice}`);
    });
  }

  /** Node has one time limit for all paths, and reports it once for a request. */
  #extendUpload(socket: Duplex): boolean {
    const request = this.#uploads.get(socket);
    if (request === undefined || request.complete) return false;
    const { requestMs = REQUEST_MS_DEFAULT } = this.#options;
    const timer = backgroundTimers.after(UPLOAD_GRACE_FACTOR * requestMs, () => socket.destroy());
    request.once("close", () => timer.cancel());
    return true;
  }

  #createServer(answer: RequestListener): Server {
    const { tls, requestMs = REQUEST_MS_DEFAULT } = this.#options;
    const bounds = boundsOf(requestMs);
    if (tls === undefined) return createServer(bounds, answer);
    const server = createTlsServer({ ...bounds, ...tlsServerOptions(tls, requestMs) }, answer);
    this.#stopFollowingCertificates = followCertificates(server, tls, (address, reason) =>
      logRefusedConnection(this.#refusals, address, reason),
    );
    return server;
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const path = pathOf(request);
    const { pages, site } = this.#options;
    const isPage = isPathOf(pages, path);
    if (!isPage && site !== undefined) {
      const { socket } = request;
      if (path === UPLOAD_PATH) this.#uploads.set(socket, request);
      const page = await site
        .answer(path, request, response)
        .finally(() => this.#uploads.delete(socket));
      if (page.refusal !== undefined) {
        const fields = { address: clientAddress(socket), reason: page.refusal };
        this.#refusals.warn(page.refusal, fields, "a request to the console was refused");
      }
      respond(response, page);
      return;
    }
    // Discards the body, which no page reads.
    request.resume();
    if (request.method !== "GET" && request.method !== "HEAD") {
      response.setHeader("allow", "GET, HEAD");
      respond(response, plain(405, "only GET"));
      return;
    }
    respond(response, isPage ? await this.#page(path, request) : plain(404, "no such page"));
  }

  async #page(path: HttpPath, request: IncomingMessage): Promise<Page> {
    const { pages, authenticator } = this.#options;
    const operation = PATH_OPERATIONS[path];
    let reader: PageReader = { mayDescribeTopic: () => false };
    try {
      if (!NEEDS[operation].isPublic)
        reader = await present(authenticator, "there is an authenticator").demand(
          request,
          operation,
        );
    } catch (error) {
      if (!CodedError.is(error)) throw error;
      const failure = failureStatus(error);
      return { ...plain(failure.status, error.message), ...failure };
    }
    return await present(pages[path], "the path has a page")(queryOf(request), reader);
  }
}

function explain(
  fault: RequestFault,
  code: string,
): { readonly status: number; readonly reason: string; readonly advice: string } {
  if (fault === "tooSlow") {
    return { status: 408, reason: "a request did not arrive in time", advice: "send it again" };
  }
  if (fault === "headTooLarge") {
    const reason = `the headers of a request have more than ${HEADER_BYTES_MAX} bytes`;
    return { status: 431, reason, advice: "delete the cookies of this host" };
  }
  const reason = `the client sent something other than HTTP/1, such as TLS or gRPC (${code})`;
  return { status: 400, reason, advice: "check the port, and percent-encode the URL" };
}

function pathOf({ url = "/" }: IncomingMessage): string {
  return url.split("?", 1)[0] ?? url;
}

function queryOf({ url = "/" }: IncomingMessage): URLSearchParams {
  const start = url.indexOf("?");
  return new URLSearchParams(start < 0 ? "" : url.slice(start));
}

/** A page of one line of text. */
export function plain(status: number, text: string): Page {
  return { status, contentType: "text/plain; charset=utf-8", body: `${text}\n` };
}

/** A page that refuses a request, and gives the log the same reason. */
export function refused(status: number, reason: string): Page {
  return { ...plain(status, reason), refusal: reason };
}

function respond(response: ServerResponse, page: Page): void {
  response.writeHead(page.status, {
    "content-type": page.contentType,
    "content-length": Buffer.byteLength(page.body),
    "cache-control": "no-store",
    "x-content-type-options": "nosniff",
    ...page.headers,
  });
  // Node omits the body of a response to HEAD.
  response.end(page.body);
}
