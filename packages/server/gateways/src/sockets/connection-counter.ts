import type { Socket } from "node:net";
import type { RefusalLog } from "@stratalog/base";
import { clientAddress } from "./client-address.ts";
import { logRefusedConnection } from "./refused-connection.ts";

/** The file descriptors for the connections of all client ports of a broker. */
interface SharedDescriptors {
  readonly limit: number;
  usedCount: number;
}

/** Limits on the connections of a listener. */
export interface ConnectionBounds {
  /** Concurrent connections; further ones are refused. */
  readonly connections: number;
  /** Concurrent connections from one address. */
  readonly connectionsPerAddress: number;
  /** Default: no limit. */
  readonly descriptors?: SharedDescriptors;
}

/** Counts a listener's connections and refuses those above the limits. */
export class ConnectionCounter {
  readonly #bounds: ConnectionBounds;
  readonly #descriptors: SharedDescriptors;
  readonly #log: RefusalLog;
  /** Connections by address; at most one entry per connection. */
  readonly #byAddress = new Map<string, number>();
  #openCount = 0;
  #refusedCount = 0;

  constructor(bounds: ConnectionBounds, log: RefusalLog) {
    this.#bounds = bounds;
    this.#descriptors = bounds.descriptors ?? { limit: Number.POSITIVE_INFINITY, usedCount: 0 };
    this.#log = log;
  }

  get openCount(): number {
    return this.#openCount;
  }

  /** Connections refused since the start. */
  get refusedCount(): number {
    return this.#refusedCount;
  }

  /** Returns why the socket is refused. Otherwise it is counted until it closes. */
  admit(socket: Socket): string | undefined {
    const address = clientAddress(socket);
    const sameCount = this.#byAddress.get(address) ?? 0;
    const refusal = this.#reachedLimit(sameCount);
    if (refusal !== undefined) {
      this.refuse(address, refusal);
      return refusal;
    }
    this.#openCount++;
    this.#descriptors.usedCount++;
    this.#byAddress.set(address, sameCount + 1);
    socket.once("close", () => this.#forget(address));
    return undefined;
  }

  /** Counts a socket that is opened for a client, until the result is called. Throws at the limit. */
  takeDescriptor(): () => void {
    const refusal = this.#lackOfDescriptors();
    if (refusal !== undefined) throw new Error(refusal);
    this.#descriptors.usedCount++;
    return () => {
      this.#descriptors.usedCount--;
    };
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

  #reachedLimit(sameCount: number): string | undefined {
    const { connections, connectionsPerAddress } = this.#bounds;
    if (this.#openCount >= connections) {
      return `the port has ${connections} connections, the limit of max.connections`;
    }
    if (sameCount >= connectionsPerAddress) {
      return `the address has ${sameCount} connections, the limit of max.connections.per.ip`;
    }
    return this.#lackOfDescriptors();
  }

  #lackOfDescriptors(): string | undefined {
    const { limit, usedCount } = this.#descriptors;
    if (usedCount < limit) return undefined;
    return `the broker has ${limit} connections, all that its open-file limit (ulimit -n) allows`;
  }

  #forget(address: string): void {
    this.#openCount--;
    this.#descriptors.usedCount--;
    const left = (this.#byAddress.get(address) ?? 1) - 1;
    if (left === 0) this.#byAddress.delete(address);
    else this.#byAddress.set(address, left);
  }
}
