import {
  createServer,
  type IncomingMessage,
  type RequestListener,
  type Server,
  type ServerOptions,
  type ServerResponse,
} from "node:http";
import { createServer as createTlsServer } from "node:https";
import type { Logger } from "@stratalog/base";
import { bindListener } from "../sockets/bind-listener.ts";
import { followCertificates, type ListenerTls, tlsServerOptions } from "../sockets/listener-tls.ts";

/** Response of a page. */
export interface Page {
  readonly status: number;
  readonly contentType: string;
  readonly body: string | Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Answers the requests for all paths that have no page. The listener sends the answer. */
export interface Site {
  answer(path: string, request: IncomingMessage, response: ServerResponse): Promise<Page>;
}

/** Pages by path, for example "/healthz". An exception is logged and answered with status 500. */
export type Pages = Readonly<Record<string, () => Page | Promise<Page>>>;

/** Address and pages of a listener. */
export interface HttpListenerOptions {
  readonly host: string;
  /** 0: any free port. */
  readonly port: number;
  readonly pages: Pages;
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
/** Limit for the headers of one request, as Node counts them. */
export const HEADER_BYTES_MAX = 8 * 1024;
const REQUEST_MS_DEFAULT = 5_000;
const KEEP_ALIVE_MS = 10_000;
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

/** The port for operators: a few pages, and the console. Created by `nodeEnvironment` (broker). */
export class HttpListener {
  readonly #options: HttpListenerOptions;
  readonly #pages: ReadonlyMap<string, Pages[string]>;
  readonly #server: Server;
  #stopFollowingCertificates: () => void = () => {};

  constructor(options: HttpListenerOptions) {
    this.#options = options;
    this.#pages = new Map(Object.entries(options.pages));
    const answer = (request: IncomingMessage, response: ServerResponse): void => {
      this.#answer(request, response).catch((error: unknown) => {
        options.logger.error({ err: error, path: request.url }, "a page failed");
        if (!response.headersSent) respond(response, plain(500, "internal error"));
        else response.destroy();
      });
    };
    this.#server = this.#createServer(answer);
    this.#server.maxConnections = options.connectionsMax ?? CONNECTIONS_MAX_DEFAULT;
    this.#server.timeout = STALLED_MS;
    this.#server.on("clientError", (_error, socket) => {
      // The client does not speak HTTP, so it gets no response.
      socket.destroy();
    });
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

  #createServer(answer: RequestListener): Server {
    const { tls, requestMs = REQUEST_MS_DEFAULT } = this.#options;
    const bounds = boundsOf(requestMs);
    if (tls === undefined) return createServer(bounds, answer);
    const server = createTlsServer({ ...bounds, ...tlsServerOptions(tls, requestMs) }, answer);
    this.#stopFollowingCertificates = followCertificates(server, tls, this.#options.logger);
    return server;
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    // Discards the body, which no page reads.
    const path = request.url?.split("?", 1)[0] ?? "/";
    const page = this.#pages.get(path);
    const { site } = this.#options;
    if (page === undefined && site !== undefined) {
      respond(response, await site.answer(path, request, response));
      return;
    }
    request.resume();
    if (request.method !== "GET" && request.method !== "HEAD") {
      response.setHeader("allow", "GET, HEAD");
      respond(response, plain(405, "only GET"));
      return;
    }
    respond(response, page === undefined ? plain(404, "no such page") : await page());
  }
}

/** A page of one line of text. */
export function plain(status: number, text: string): Page {
  return { status, contentType: "text/plain; charset=utf-8", body: `${text}\n` };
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
