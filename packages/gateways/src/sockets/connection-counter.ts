import type { Socket } from "node:net";
import type { RefusalLog } from "@stratalog/base";
import { clientAddress } from "./client-address.ts";
import { logRefusedConnection } from "./refused-connection.ts";

/** Limits on the connections of a listener. */
export interface ConnectionBounds {
  /** Concurrent connections; further ones are closed immediately. */
  readonly connections: number;
  /** Concurrent connections from one address. */
  readonly connectionsPerAddress: number;
}

/** Counts a listener's connections and refuses those above the limits. */
export class ConnectionCounter {
  readonly #bounds: ConnectionBounds;
  readonly #log: RefusalLog;
  /** Connections by address; at most one entry per connection. */
  readonly #byAddress = new Map<string, number>();
  #openCount = 0;
  #refusedCount = 0;

  constructor(bounds: ConnectionBounds, log: RefusalLog) {
    this.#bounds = bounds;
    this.#log = log;
  }

  get openCount(): number {
    return this.#openCount;
  }

  /** Connections refused since the start. */
  get refusedCount(): number {
    return this.#refusedCount;
  }

  /** Returns whether the socket is accepted. It is then counted until it closes. */
  admit(socket: Socket): boolean {
    const { connections, connectionsPerAddress } = this.#bounds;
    const address = clientAddress(socket);
    const sameCount = this.#byAddress.get(address) ?? 0;
    if (this.#openCount >= connections) {
      this.refuse(address, `the port has ${connections} connections, the limit of max.connections`);
      return false;
    }
    if (sameCount >= connectionsPerAddress) {
      const reason = `the address has ${sameCount} connections, the limit of max.connections.per.ip`;
      this.refuse(address, reason);
      return false;
    }
    this.#openCount++;
    this.#byAddress.set(address, sameCount + 1);
    socket.once("close", () => this.#forget(address));
    return true;
  }

  /** Counts and logs a connection that is closed before its first request. */
  refuse(address: string, reason: string): void {
    this.countRefused();
    logRefusedConnection(this.#log, address, reason);
  }

  /** Counts a refusal that has a line of its own. */
  countRefused(): void {
    this.#refusedCount++;
  }

  #forget(address: string): void {
    this.#openCount--;
    const left = (this.#byAddress.get(address) ?? 1) - 1;
    if (left === 0) this.#byAddress.delete(address);
    else this.#byAddress.set(address, left);
  }
}
