import type { Timers } from "@stratalog/base";
import type { ServiceName } from "@stratalog/protocol";
import { type ContractMethods, contractMethods } from "../grpc/methods/contract-methods.ts";
import type { ClientPort } from "../client-port.ts";
import type { AnyMethod, MethodEnvironment } from "../grpc/methods/method.ts";
import { LocalConnection } from "./local-connection.ts";

/** Services and transport of the port. */
export interface LocalPortOptions extends MethodEnvironment {
  /** The number that `start` resolves with. */
  readonly port: number;
  /**
   * Stands in for the network: runs, in order, the tasks that deliver messages between client and
   * broker. Default: at the end of the event loop's turn. A simulation adds delay.
   */
  readonly carry?: (task: () => void) => void;
}

/**
 * A client port in memory, for simulations under a virtual clock and for clusters in one process.
 * It has the methods of the gRPC port and encodes and decodes every message, but uses no socket.
 */
export class LocalPort implements ClientPort {
  readonly #options: LocalPortOptions;
  readonly #methods: ContractMethods;
  readonly #connections = new Set<LocalConnection>();
  readonly #carried: (() => void)[] = [];
  #state: "closed" | "open" | "stopping" = "closed";
  #refusedCount = 0;

  constructor(options: LocalPortOptions) {
    this.#options = options;
    this.#methods = contractMethods(options);
  }

  get connectionCount(): number {
    return this.#connections.size;
  }

  get refusedConnectionCount(): number {
    return this.#refusedCount;
  }

  get environment(): MethodEnvironment {
    return this.#options;
  }

  get timers(): Timers {
    return this.#options.timers;
  }

  /** Whether the port accepts calls. */
  get isOpen(): boolean {
    return this.#state === "open";
  }

  get isStopping(): boolean {
    return this.#state === "stopping";
  }

  start(): Promise<number> {
    this.#state = "open";
    return Promise.resolve(this.#options.port);
  }

  /** A port in memory has no health checks. */
  setServing(_isServing: boolean): void {}

  async stop(graceMs: number): Promise<void> {
    this.#state = "stopping";
    const connections = [...this.#connections];
    for (const connection of connections) connection.drain();
    const { timers } = this.#options;
    await new Promise<void>((resolve) => {
      const timer = timers.after(graceMs, resolve);
      void Promise.all(connections.map((connection) => connection.idle())).then(() => {
        timer.cancel();
        resolve();
      });
    });
    this.#state = "closed";
    for (const connection of connections) connection.close();
  }

  /**
   * Opens a connection; `peer` is the client's address. Its calls fail with BROKER_NOT_AVAILABLE
   * while the port is closed.
   */
  connect(peer: string): LocalConnection {
    const connection = new LocalConnection(this, peer, () => this.#connections.delete(connection));
    if (this.isOpen) this.#connections.add(connection);
    else this.#refusedCount++;
    return connection;
  }

  carry(task: () => void): void {
    if (this.#options.carry !== undefined) return this.#options.carry(task);
    // A simulation shuffles the tasks of one instant, and a reader would skip an overtaken push.
    this.#carried.push(task);
    this.#options.timers.endOfTurn(() => this.#carried.shift()?.());
  }

  /** The method with this name, if there is one. */
  method(service: ServiceName, name: string): AnyMethod | undefined {
    // The cast erases each method's own message types, so that any name can be looked up.
    const methods = this.#methods[service] as unknown as Record<string, AnyMethod>;
    return Object.hasOwn(methods, name) ? methods[name] : undefined;
  }
}
