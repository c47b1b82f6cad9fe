import { type IncomingMessage, type ServerResponse, STATUS_CODES } from "node:http";
import type { Socket } from "node:net";
import { backgroundTimers, ByteBudget } from "@stratalog/base";

/** Time for a client to finish sending a request that is refused, and to read the answer. */
const LINGER_MS = 2_000;
/** The memory for all requests that wait behind another one on their connection (pipelining). */
const AHEAD_BYTES = 16 * 1024 * 1024;
/** What the objects of a request and of one of its headers take, besides their text. */
const REQUEST_BYTES = 8 * 1024;
const HEADER_BYTES = 128;

/** Why Node could not read a request. */
export type RequestFault = "tooSlow" | "headTooLarge" | "notHttp";

/** The answer to such a request. */
export interface FaultAnswer {
  readonly status: number;
  readonly contentType: string;
  readonly body: string | Uint8Array;
}

interface Connection {
  readonly socket: Socket;
  /** The responses that have not ended, each with what its request takes of `AHEAD_BYTES`. */
  readonly responses: Map<ServerResponse, number>;
}

/**
 * Limits the connections of an HTTP port. A proxy's pool can fill the port with idle ones, so a new
 * connection replaces the one that has been idle longest. Health checks then still get through.
 */
export class HttpConnections {
  readonly #countMax: number;
  /** By the remote end, because a request names the TLS socket and not the accepted one. */
  readonly #open = new Map<string, Connection>();
  /** Those that have had a request and have none now, the oldest first. */
  readonly #idle = new Set<string>();
  readonly #ahead = new ByteBudget(AHEAD_BYTES);

  constructor(countMax: number) {
    this.#countMax = countMax;
  }

  /** Returns false if the port is full, and no connection is idle. */
  admit(socket: Socket): boolean {
    if (this.#open.size >= this.#countMax && !this.#closeIdle()) return false;
    const name = remoteEndOf(socket);
    // The client may have used its port again before Node has reported the earlier close.
    this.#forget(name);
    this.#open.set(name, { socket, responses: new Map() });
    socket.once("close", () => {
      if (this.#open.get(name)?.socket === socket) this.#forget(name);
    });
    return true;
  }

  /** Returns false, and closes the connection, if too many requests have been sent ahead. */
  admitRequest(request: IncomingMessage, response: ServerResponse): boolean {
    const name = remoteEndOf(request.socket);
    const connection = this.#open.get(name);
    if (connection === undefined) return true;
    const { responses } = connection;
    const aheadBytes = responses.size === 0 ? 0 : headBytesOf(request);
    if (aheadBytes > 0 && this.#ahead.isExhausted) {
      dropWithRequests(request.socket);
      return false;
    }
    this.#idle.delete(name);
    this.#ahead.take(aheadBytes);
    responses.set(response, aheadBytes);
    response.once("close", () => {
      if (!responses.delete(response)) return;
      this.#ahead.release(aheadBytes);
      if (responses.size === 0) this.#idle.add(name);
    });
    return true;
  }

  /**
   * Ends a connection whose request Node could not read. It answers if it can, because a proxy
   * takes a connection that closes without an answer for a sign of a broken server.
   */
  endBroken(
    { code = "" }: NodeJS.ErrnoException,
    socket: Socket,
    refusalOf: (fault: RequestFault, code: string) => FaultAnswer,
  ): void {
    // Node reports each further chunk of a request that has been refused already.
    if (socket.writableEnded) return;
    const fault = faultOf(code);
    // Browsers open connections that they may never use.
    if (fault === undefined || socket.bytesRead === 0) return void socket.destroy();
    const { status, contentType, body } = refusalOf(fault, code);
    if (!socket.writable || this.#owesAnswer(socket)) return void socket.destroy();
    const head = [
      `HTTP/1.1 ${status} ${STATUS_CODES[status]}`,
      "connection: close",
      `content-type: ${contentType}`,
      `content-length: ${Buffer.byteLength(body)}`,
    ];
    socket.write(`${head.join("\r\n")}\r\n\r\n`);
    socket.end(body);
    // Closing with unread bytes would discard the answer.
    backgroundTimers.after(LINGER_MS, () => socket.destroy());
  }

  /** A refusal would become part of an earlier request's answer, or be taken for it. */
  #owesAnswer(socket: Socket): boolean {
    const responses = this.#open.get(remoteEndOf(socket))?.responses.keys() ?? [];
    return [...responses].some(({ req, headersSent }) => req.complete || headersSent);
  }

  #closeIdle(): boolean {
    const [name] = this.#idle;
    if (name === undefined) return false;
    this.#open.get(name)?.socket.destroy();
    this.#forget(name);
    return true;
  }

  #forget(name: string): void {
    // Node emits no `close` for a response that waits behind another.
    const responses = this.#open.get(name)?.responses;
    for (const aheadBytes of responses?.values() ?? []) this.#ahead.release(aheadBytes);
    responses?.clear();
    this.#open.delete(name);
    this.#idle.delete(name);
  }
}

/** About the memory that a request takes without its body. */
export function headBytesOf({ url = "", rawHeaders }: IncomingMessage): number {
  const textBytes = rawHeaders.reduce((sum, text) => sum + text.length, url.length);
  return REQUEST_BYTES + textBytes + (rawHeaders.length / 2) * HEADER_BYTES;
}

/**
 * Node parses the rest of a read after a close, and keeps each request in it until its next turn.
 * One read can have thousands, and no public call stops that.
 */
function dropWithRequests(socket: Socket & { readonly parser?: { onIncoming?: unknown } }): void {
  if (socket.parser) socket.parser.onIncoming = () => 0;
  socket.destroy();
}

function faultOf(code: string): RequestFault | undefined {
  if (code === "ERR_HTTP_REQUEST_TIMEOUT") return "tooSlow";
  if (code === "HPE_HEADER_OVERFLOW") return "headTooLarge";
  return code.startsWith("HPE_") ? "notHttp" : undefined;
}

function remoteEndOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
