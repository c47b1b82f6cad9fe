import type { Socket } from "node:net";
import { clientAddress } from "./client-address.ts";

/** Limits on the connections of a listener. */
export interface ConnectionBounds {
  /** Concurrent connections; further ones are closed immediately. */
  readonly connections: number;
  /** Concurrent connections from one address. */
  readonly connectionsPerAddress: number;
}

/**
 * Counts a listener's connections and refuses those above the limits. Created by `GrpcListener`.
 */
export class ConnectionCounter {
  readonly #bounds: ConnectionBounds;
  /** Connections by address; at most one entry per connection. */
  readonly #byAddress = new Map<string, number>();
  #openCount = 0;
  #refusedCount = 0;

  constructor(bounds: ConnectionBounds) {
    this.#bounds = bounds;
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
    if (this.#openCount >= connections || sameCount >= connectionsPerAddress) {
      this.#refusedCount++;
      return false;
    }
    this.#openCount++;
    this.#byAddress.set(address, sameCount + 1);
    socket.once("close", () => this.#forget(address));
    return true;
  }

  /** Counts a connection that was refused after `admit`, for example for its protocol. */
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
