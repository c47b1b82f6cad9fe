import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import type { Api } from "@stratalog/kafka-protocol";

/** Sends a request that was held back, and resolves when the broker has answered it. */
export type Delivery = () => Promise<void>;

interface Trap {
  readonly apiKey: number;
  /** The request must contain this text, such as its transactional id. */
  readonly text: string;
  readonly spring: (deliver: Delivery) => void;
}

const LENGTH_BYTES = 4;
const REDIAL_MS = 100;

/** Stands between Kafka's clients and brokers on loopback, as a network that delays requests. */
export class HoldingProxy implements Disposable {
  readonly #servers: Server[] = [];
  readonly #clients = new Set<Socket>();
  readonly #brokers = new Set<Socket>();
  readonly #traps = new Set<Trap>();

  /** Opens a port that leads to a broker's, and resolves with its number. */
  async listen(brokerPort: number): Promise<number> {
    const server = createServer((client) => void this.#accept(client, brokerPort));
    this.#servers.push(server);
    await once(server.listen(0, "127.0.0.1"), "listening");
    return (server.address() as AddressInfo).port;
  }

  /** Holds the next such request back. Its client loses the connection; the broker does not. */
  holdNext({ key: apiKey }: Api, text: string): Promise<Delivery> {
    return new Promise((spring) => this.#traps.add({ apiKey, text, spring }));
  }

  /** Closes every connection, as a broker or a firewall closes idle ones. */
  closeConnections(): void {
    for (const client of this.#clients) client.end();
  }

  [Symbol.dispose](): void {
    for (const server of this.#servers) server.close();
    for (const socket of [...this.#clients, ...this.#brokers]) socket.destroy();
  }

  /**
   * Lets a client wait while its broker is down. franz-go takes a connection that is accepted and
   * closed at once for a lack of TLS, and leaves its group.
   */
  async #accept(client: Socket, brokerPort: number): Promise<void> {
    this.#clients.add(client.setNoDelay().on("error", () => {}));
    client.once("close", () => this.#clients.delete(client));
    while (!client.destroyed) {
      const broker = connect(brokerPort, "127.0.0.1");
      const [dial] = await Promise.allSettled([once(broker, "connect")]);
      if (dial.status === "fulfilled" && !client.destroyed) return this.#relay(client, broker);
      broker.destroy();
      await delay(REDIAL_MS);
    }
  }

  #relay(client: Socket, broker: Socket): void {
    let isHolding = false;
    let unsent = Buffer.alloc(0);
    this.#brokers.add(broker.setNoDelay().on("error", () => {}));
    client.once("close", () => {
      if (!isHolding) broker.destroy();
    });
    broker.once("close", () => {
      this.#brokers.delete(broker);
      client.destroy();
    });
    broker.on("data", (chunk) => client.write(chunk));
    client.on("data", (chunk) => {
      unsent = Buffer.concat([unsent, chunk]);
      while (!isHolding && unsent.length >= LENGTH_BYTES) {
        const frameBytes = LENGTH_BYTES + unsent.readInt32BE(0);
        if (unsent.length < frameBytes) return;
        const frame = unsent.subarray(0, frameBytes);
        unsent = unsent.subarray(frameBytes);
        isHolding = this.#hold(frame, broker);
        if (isHolding) client.destroy();
        else broker.write(frame);
      }
    });
  }

  #hold(frame: Buffer, broker: Socket): boolean {
    const trap = [...this.#traps].find(({ apiKey, text }) => {
      return frame.readInt16BE(LENGTH_BYTES) === apiKey && frame.includes(text);
    });
    if (trap === undefined) return false;
    this.#traps.delete(trap);
    trap.spring(async () => {
      broker.write(frame);
      await once(broker, "data");
      broker.destroy();
    });
    return true;
  }
}
