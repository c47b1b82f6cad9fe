import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { setTimeout as delay } from "node:timers/promises";

const LOOPBACK = "127.0.0.1";
const REDIAL_MS = 100;

/** Moves the bytes of one connection. Each side closes with the other, until `detach` is called. */
export type Carrier = (client: Socket, server: Socket, detach: () => void) => void;

export interface TcpBalancerOptions {
  /** The port to listen on. Default: a free one. */
  readonly port?: number;
  /** For faults that depend on the protocol. `drop` and the delays do not affect its bytes. */
  readonly carry?: Carrier;
  /** Lets a client wait while its server is down, instead of hanging up. */
  readonly waitsForServer?: boolean;
}

/**
 * A TCP proxy on loopback that gives each connection to the next port, without health checks.
 * It can slow its connections down, end them, or drop them silently.
 */
export class TcpBalancer implements AsyncDisposable {
  /** Where new connections go. While the list is empty, the balancer hangs up. */
  ports: readonly number[] = [];
  connectionCount = 0;
  /** The speed of each connection, in each direction. */
  bytesPerMs = Number.POSITIVE_INFINITY;
  /** The delay that the balancer adds, half in each direction. Lowering it would reorder bytes. */
  roundTripMs = 0;
  /** The connections that are open, and have not been dropped, by their client's side. */
  readonly live = new Set<Socket>();
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer({ noDelay: true });

  static async start(
    ports: readonly number[] = [],
    options: TcpBalancerOptions = {},
  ): Promise<TcpBalancer> {
    const balancer = new TcpBalancer();
    balancer.ports = ports;
    balancer.#server.on("connection", (client) => void balancer.#accept(client, options));
    await once(balancer.#server.listen(options.port ?? 0, LOOPBACK), "listening");
    return balancer;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  get address(): string {
    return `${LOOPBACK}:${this.port}`;
  }

  /** Swallows all further bytes of the current connections, as a NAT that has forgotten them. */
  drop(): void {
    this.live.clear();
  }

  /** Ends the current connections, and resolves when their clients have closed them too. */
  async hangUp(): Promise<void> {
    const end = (client: Socket) =>
      new Promise((resolve) => void client.end().once("close", resolve));
    await Promise.all([...this.live].map(end));
  }

  /** Breaks the current connections at once, with whatever is on its way. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.cut();
    await once(this.#server.close(), "close");
  }

  async #accept(client: Socket, { carry, waitsForServer }: TcpBalancerOptions): Promise<void> {
    const port = this.ports[this.connectionCount++ % this.ports.length];
    if (port === undefined) return void client.destroy();
    this.#track(client);
    const dial = () => this.#track(connect({ host: LOOPBACK, port, noDelay: true }));
    let server = dial();
    if (waitsForServer === true) {
      while (!(await once(server, "connect").catch(() => client.destroyed))) {
        await delay(REDIAL_MS);
        server = dial();
      }
      if (client.destroyed) return void server.destroy();
    }
    this.live.add(client);
    for (const [from, to] of [
      [client, server],
      [server, client],
    ] as const) {
      from.on("close", (hadError) => {
        if (!this.live.delete(client)) return;
        this.#delayed(() => (hadError || to.connecting ? to.destroy() : to.destroySoon()));
      });
      if (carry !== undefined) continue;
      from.on("data", (chunk: Buffer) => this.live.has(client) && this.#pass(chunk, from, to));
    }
    carry?.(client, server, () => this.live.delete(client));
  }

  #track(socket: Socket): Socket {
    this.#sockets.add(socket);
    // Broken connections are expected here, and "close" follows each error.
    return socket.on("error", () => {}).on("close", () => this.#sockets.delete(socket));
  }

  #pass(chunk: Buffer, from: Socket, to: Socket): void {
    this.#delayed(() => to.write(chunk));
    if (this.bytesPerMs !== Number.POSITIVE_INFINITY) {
      from.pause();
      setTimeout(() => from.resume(), chunk.length / this.bytesPerMs);
    } else if (this.roundTripMs === 0 && to.writableNeedDrain) {
      // On a delayed connection, these pauses would limit the bandwidth too.
      from.pause();
      to.once("drain", () => from.resume());
    }
  }

  #delayed(task: () => void): void {
    if (this.roundTripMs === 0) task();
    else setTimeout(task, this.roundTripMs / 2);
  }
}
