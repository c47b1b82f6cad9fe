import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { LOOPBACK } from "../../../packages/testing/src/free-ports.ts";

/** A TCP proxy on loopback that can drop its connections silently, or slow them down. */
export class LossyProxy implements AsyncDisposable {
  /** The port to forward to. Until it is set, the proxy hangs up. */
  target: number | undefined;
  /** The speed of each connection, in each direction. */
  bytesPerMs = Number.POSITIVE_INFINITY;
  /** The delay that the proxy adds, half in each direction. Lowering it would reorder bytes. */
  roundTripMs = 0;
  /** The connections that are open, and have not been dropped, by their client's side. */
  readonly live = new Set<Socket>();
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer({ noDelay: true }, (client) => this.#accept(client));

  static async start(): Promise<LossyProxy> {
    const proxy = new LossyProxy();
    await once(proxy.#server.listen(0, LOOPBACK), "listening");
    return proxy;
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

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await once(this.#server.close(), "close");
  }

  #delayed(task: () => void): void {
    if (this.roundTripMs === 0) task();
    else setTimeout(task, this.roundTripMs / 2);
  }

  #accept(client: Socket): void {
    if (this.target === undefined) return void client.destroy();
    const server = connect({ host: LOOPBACK, port: this.target, noDelay: true });
    this.live.add(client);
    for (const [from, to] of [
      [client, server],
      [server, client],
    ] as const) {
      this.#sockets.add(from);
      from.on("error", () => {});
      from.on("close", () => this.live.delete(client) && this.#delayed(() => to.destroy()));
      from.on("data", (chunk: Buffer) => {
        if (!this.live.has(client)) return;
        this.#delayed(() => to.write(chunk));
        if (this.bytesPerMs === Number.POSITIVE_INFINITY) return;
        from.pause();
        setTimeout(() => from.resume(), chunk.length / this.bytesPerMs);
      });
    }
  }
}
