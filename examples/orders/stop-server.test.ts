import { once } from "node:events";
import { Agent, createServer, get, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import { expect, test } from "vitest";
import { stopServer } from "./stop-server.ts";

const HOUR_MS = 3_600_000;

/** A server, and a caller that keeps its one connection alive as a proxy does. */
async function serve() {
  const server = createServer().listen(0, "127.0.0.1");
  server.keepAliveTimeout = HOUR_MS;
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });

  /** Resolves when a new request has arrived, which the test then answers. */
  async function call() {
    const request = get({ host: "127.0.0.1", port, agent });
    const body = once(request, "response").then(([answer]) => text(answer as IncomingMessage));
    const [, response] = await once(server, "request");
    return { response: response as ServerResponse, body };
  }
  return { server, call };
}

test("a connection that stays in use ends without a lost request", async () => {
  const { server, call } = await serve();
  const running = await call();
  const stopped = stopServer(server, HOUR_MS);
  running.response.end("first");
  expect(await running.body).toBe("first");
  const next = await call();
  next.response.end("last");
  expect(await next.body).toBe("last");
  await stopped;
});

test("a request that does not finish is cut off", async () => {
  const { server, call } = await serve();
  const { body } = await call();
  await Promise.all([stopServer(server, 10), expect(body).rejects.toThrow("socket hang up")]);
});
