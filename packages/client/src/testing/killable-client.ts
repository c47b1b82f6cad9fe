import { machineClock, machineTimers, silentLogger, type Timers } from "@stratalog/base";
import { testRandom } from "@stratalog/base/testing";
import { grpcTransport } from "../grpc/grpc-connection.ts";
import { Stratalog } from "../api/stratalog.ts";
import type { Connection, Transport } from "../ports/transport.ts";

/**
 * A client that can be killed: afterwards none of its timers run and nothing is sent, as after
 * `kill -9`.
 */
export class KillableClient {
  readonly client: Stratalog;
  readonly #connections = new Set<Connection>();
  #isDead = false;

  constructor(brokers: readonly string[]) {
    const timers: Timers = {
      after: (delayMs, task) => machineTimers.after(delayMs, () => this.#isDead || task()),
      endOfTurn: (task) => machineTimers.endOfTurn(() => this.#isDead || task()),
      endOfStep: (task) => machineTimers.endOfStep(() => this.#isDead || task()),
    };
    const transport: Transport = grpcTransport({
      clock: machineClock,
      timers,
      logger: silentLogger,
    });
    const environment = {
      clock: machineClock,
      timers,
      random: testRandom,
      logger: silentLogger,
      transport: {
        connect: (address: string): Connection => {
          const connection = transport.connect(address);
          this.#connections.add(connection);
          return connection;
        },
      },
    };
    this.client = new Stratalog(environment, { brokers });
  }

  /** Kills the client. The returned promise never settles, like the code after a kill. */
  kill(): Promise<never> {
    this.#isDead = true;
    for (const connection of this.#connections) connection.close();
    return new Promise<never>(() => {});
  }
}
