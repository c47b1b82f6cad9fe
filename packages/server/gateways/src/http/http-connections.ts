import { type ServerResponse, STATUS_CODES } from "node:http";
import type { Socket } from "node:net";
import { backgroundTimers } from "@stratalog/base";

/** Time for a client to finish sending a request that is refused, and to read the answer. */
const LINGER_MS = 2_000;

/** Why Node could not read a request. */
export type RequestFault = "tooSlow" | "headTooLarge" | "notHttp";

/** The answer to such a request. */
export interface Refusal {
  readonly status: number;
  readonly contentType: string;
  readonly body: string | Uint8Array;
}

interface Connection {
  readonly socket: Socket;
  /** The responses that have not ended, oldest first. A client may send requests ahead. */
  readonly responses: Set<ServerResponse>;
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

  constructor(countMax: number) {
    this.#countMax = countMax;
  }

  /** Returns false if the port is full, and no connection is idle. */
  admit(socket: Socket): boolean {
    if (this.#open.size >= this.#countMax && !this.#closeIdle()) return false;
    const name = remoteEndOf(socket);
    this.#open.set(name, { socket, responses: new Set() });
    socket.once("close", () => {
      if (this.#open.get(name)?.socket === socket) this.#forget(name);
    });
    return true;
  }

  onRequest(socket: Socket, response: ServerResponse): void {
    const name = remoteEndOf(socket);
    const connection = this.#open.get(name);
    if (connection === undefined) return;
    this.#idle.delete(name);
    connection.responses.add(response);
    response.once("close", () => {
      connection.responses.delete(response);
      const isOpen = this.#open.get(name) === connection;
      if (isOpen && connection.responses.size === 0) this.#idle.add(name);
    });
  }

  /**
   * Ends a connection whose request Node could not read. It answers if it can, because a proxy
   * takes a connection that closes without an answer for a sign of a broken server.
   */
  endBroken(
    { code = "" }: NodeJS.ErrnoException,
    socket: Socket,
    refusalOf: (fault: RequestFault, code: string) => Refusal,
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
    const responses = this.#open.get(remoteEndOf(socket))?.responses ?? [];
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
    this.#open.delete(name);
    this.#idle.delete(name);
  }
}

function faultOf(code: string): RequestFault | undefined {
  if (code === "ERR_HTTP_REQUEST_TIMEOUT") return "tooSlow";
  if (code === "HPE_HEADER_OVERFLOW") return "headTooLarge";
  return code.startsWith("HPE_") ? "notHttp" : undefined;
}

function remoteEndOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
