import type { Connection, Transport } from "../ports/transport.ts";

/** Twice the number of brokers that a cluster may have. */
const CONNECTIONS_MAX = 2_000;

/** One connection per address. */
export class ConnectionPool {
  readonly #transport: Transport;
  readonly #connections = new Map<string, Connection>();

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** The connection to an address; its first call dials. */
  get(address: string): Connection {
    let connection = this.#connections.get(address);
    if (connection === undefined) {
      if (this.#connections.size >= CONNECTIONS_MAX) this.#closeOldest();
      connection = this.#transport.connect(address);
      this.#connections.set(address, connection);
    }
    return connection;
  }

  close(): void {
    for (const connection of this.#connections.values()) connection.close();
    this.#connections.clear();
  }

  #closeOldest(): void {
    for (const [address, connection] of this.#connections) {
      this.#connections.delete(address);
      connection.close();
      return;
    }
  }
}
