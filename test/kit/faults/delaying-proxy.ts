import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { LOOPBACK } from "../../../packages/testing/src/free-ports.ts";

/** A way to an HTTP server on loopback that is as slow to answer as a distant one. */
export interface DelayingProxy {
  readonly endpoint: string;
  stop(): Promise<void>;
}

/**
 * Holds back the first byte of each request for `delayMs`. It parses nothing: without pipelining, a
 * request begins with the first bytes after an answer.
 */
export async function startDelayingProxy(endpoint: string, delayMs = 30): Promise<DelayingProxy> {
  const sockets = new Set<Socket>();
  const server = createServer({ noDelay: true }, (client) => {
    const store = connect({ host: LOOPBACK, port: Number(new URL(endpoint).port), noDelay: true });
    let isBetweenRequests = true;
    client.on("data", (chunk) => {
      const waits = isBetweenRequests;
      isBetweenRequests = false;
      const pass = (): void => {
        if (store.write(chunk)) client.resume();
      };
      client.pause();
      if (waits) setTimeout(pass, delayMs);
      else pass();
    });
    store.on("drain", () => client.resume());
    store.on("data", () => (isBetweenRequests = true)).pipe(client);
    store.on("error", () => client.destroy());
    client.on("error", () => store.destroy());
    client.on("close", () => {
      sockets.delete(client);
      store.destroy();
    });
    sockets.add(client);
  });
  await once(server.listen(0, LOOPBACK), "listening");
  return {
    endpoint: `http://${LOOPBACK}:${(server.address() as AddressInfo).port}`,
    stop: async () => {
      for (const socket of sockets) socket.destroy();
      await once(server.close(), "close");
    },
  };
}
