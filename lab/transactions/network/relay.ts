import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import type { Readable } from "node:stream";

const LOOPBACK = "127.0.0.1";

/** Moves the bytes of one connection between the side that dialled and the broker. */
export type Carrier = (dialler: Socket, broker: Socket) => void;

/** A port in front of a broker's port. */
export class Relay implements Disposable {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  #isCut = false;

  private constructor(brokerPort: number, carry: Carrier) {
    this.#server = createServer({ noDelay: true }, (dialler) => {
      if (this.#isCut) return void dialler.destroy();
      const broker = connect({ host: LOOPBACK, port: brokerPort, noDelay: true });
      for (const socket of [dialler, broker]) {
        this.#sockets.add(socket);
        // Broken connections are the purpose here; "close" follows each error.
        socket.on("error", () => undefined).on("close", () => this.#sockets.delete(socket));
      }
      broker.on("close", () => dialler.destroy());
      carry(dialler, broker);
    });
  }

  static async open(port: number, brokerPort: number, carry: Carrier): Promise<Relay> {
    const relay = new Relay(brokerPort, carry);
    await once(relay.#server.listen(port, LOOPBACK), "listening");
    return relay;
  }

  /** Breaks all connections, and new ones until the returned function is called. */
  cut(): () => void {
    this.#isCut = true;
    for (const socket of this.#sockets) socket.destroy();
    return () => void (this.#isCut = false);
  }

  [Symbol.dispose](): void {
    this.cut();
    this.#server.close();
  }
}

/** Splits a stream into messages whose header ends with the length of the rest, in 32 bits. */
export function onMessages(
  source: Readable,
  headerBytes: number,
  take: (message: Buffer) => void,
): void {
  let rest: Buffer = Buffer.alloc(0);
  source.on("data", (chunk: Buffer) => {
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= headerBytes) {
      const sizeBytes = headerBytes + rest.readUInt32BE(headerBytes - 4);
      if (rest.length < sizeBytes) return;
      take(rest.subarray(0, sizeBytes));
      rest = rest.subarray(sizeBytes);
    }
  });
}
