import type { ServerResponse } from "node:http";
import type { Socket } from "node:net";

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

  /** Whether a response has begun, so that further bytes would become part of it. */
  isAnswering(socket: Socket): boolean {
    const responses = this.#open.get(remoteEndOf(socket))?.responses ?? [];
    return [...responses].some(({ headersSent }) => headersSent);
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

function remoteEndOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
