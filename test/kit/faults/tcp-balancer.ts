import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

/** A load balancer without health checks, which gives each connection to the next port. */
export class TcpBalancer implements AsyncDisposable {
  connectionCount = 0;
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer({ noDelay: true });

  static async start(ports: readonly number[]): Promise<TcpBalancer> {
    const balancer = new TcpBalancer();
    balancer.#server.on("connection", (client) => {
      const port = ports[balancer.connectionCount++ % ports.length]!;
      balancer.#join(client, connect({ host: "127.0.0.1", port, noDelay: true }));
    });
    await once(balancer.#server.listen(0, "127.0.0.1"), "listening");
    return balancer;
  }

  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await once(this.#server.close(), "close");
  }

  #join(client: Socket, server: Socket): void {
    for (const [from, to] of [
      [client, server],
      [server, client],
    ] as const) {
      this.#sockets.add(from);
      from.on("error", () => to.destroy()).on("close", () => this.#sockets.delete(from));
      from.pipe(to);
    }
  }
}
