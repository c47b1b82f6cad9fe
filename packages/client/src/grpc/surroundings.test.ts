// Settings of the machine that affect connections: proxy variables, and host names whose address
// changes.
import dns from "node:dns";
import { createServer, type Server } from "node:http";
import { once } from "node:events";
import net, {
  type AddressInfo,
  connect as connectTcp,
  createServer as createTcpServer,
} from "node:net";
import { machineClock, machineTimers, silentLogger } from "@stratalog/base";
import { DEADLINES, runsOn } from "@stratalog/base/testing";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { FakeCluster } from "../testing/index.ts";
import { connect } from "../api/connect.ts";
import { grpcTransport } from "./grpc-connection.ts";
import { CONNECT_TIMEOUT_MS } from "./bulk-channel.ts";

let cluster: FakeCluster;

beforeEach(async () => {
  cluster = await FakeCluster.start();
  cluster.createTopic("orders", 1);
});

afterEach(async () => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
  await cluster.stop();
});

async function startProxy(): Promise<{ readonly server: Server; readonly asked: string[] }> {
  const asked: string[] = [];
  const server = createServer();
  server.on("connect", ({ url }, socket) => {
    asked.push(url ?? "");
    socket.end("HTTP/1.1 403 Forbidden\r\n\r\n");
  });
  await new Promise<void>((resolve) => {
    server.listen(0, "127.0.0.1", resolve);
  });
  return { server, asked };
}

it.each(["http_proxy", "https_proxy", "grpc_proxy"])(
  "brokers are dialled directly, whatever %s says",
  async (variable) => {
    const { server, asked } = await startProxy();
    const { port } = server.address() as AddressInfo;
    vi.stubEnv(variable, `http://127.0.0.1:${port}`);
    await using log = connect({ brokers: cluster.addresses });
    await log.producer().send({ topic: "orders", value: "one" });
    const values: string[] = [];
    for await (const record of log.replay({ topic: "orders" })) values.push(record.text() ?? "");
    expect(values).toEqual(["one"]);
    expect(asked).toEqual([]);
    server.close();
  },
);

/** Makes "broker.test" resolve to these addresses, one after the other. */
function moveName(...addresses: readonly string[]): void {
  const real = dns.promises.lookup;
  let checks = 0;
  vi.spyOn(dns.promises, "lookup").mockImplementation((async (name: string, options: object) => {
    if (name !== "broker.test") return await real(name, options);
    return [{ address: addresses[Math.min(checks++, addresses.length - 1)], family: 4 }];
  }) as typeof real);
}

it("finds a broker at its new address as soon as its host name resolves to it", async () => {
  // No server listens at the first one.
  moveName("::1", "127.0.0.1");
  const port = new URL(`http://${cluster.addresses[0]}`).port;
  // Less than the library's own pause between two lookups.
  await using log = connect({ brokers: [`broker.test:${port}`], requestTimeoutMs: 10_000 });
  expect(await log.admin().describeTopic("orders")).toMatchObject({ name: "orders" });
});

// Only Linux can bind every address of 127.0.0.0/8.
it.runIf(runsOn("Linux", "127.0.0.2"))("a host that says nothing is dialled anew", async () => {
  moveName("127.0.0.2", "127.0.0.1");
  const port = Number(new URL(`http://${cluster.addresses[0]}`).port);
  const mute = createTcpServer();
  await new Promise<void>((resolve) => {
    mute.listen(port, "127.0.0.2", resolve);
  });
  // The first dial is given up as soon as the silent host has accepted it, and no other dial is.
  const accepted = once(mute, "connection");
  let dialCount = 0;
  const after = (delayMs: number, task: () => void) => {
    if (delayMs !== CONNECT_TIMEOUT_MS) return machineTimers.after(delayMs, task);
    if (++dialCount === 1) void accepted.then(task);
    return { cancel: () => {} };
  };
  const timers = { ...machineTimers, after };
  const transport = grpcTransport({ clock: machineClock, timers, logger: silentLogger });
  const connection = transport.connect(`broker.test:${port}`);
  const ask = () =>
    connection.call(
      "MetadataService",
      "getMetadata",
      { topics: [] },
      { timeoutMs: DEADLINES.waitMs },
    );
  await expect(ask()).rejects.toMatchObject({ code: "BROKER_NOT_AVAILABLE" });
  expect(await ask()).toMatchObject({ brokerId: 1 });
  connection.close();
  mute.close();
});

it("a closed client dials no more, also when no broker ever answered", async () => {
  const sockets: net.Socket[] = [];
  const mute = createTcpServer((socket) => sockets.push(socket));
  await new Promise<void>((resolve) => {
    mute.listen(0, "127.0.0.1", resolve);
  });
  const { port } = mute.address() as AddressInfo;
  const dial = vi.spyOn(net, "connect");
  const brokers = [`127.0.0.1:${port}`];
  const log = connect({ brokers, logger: silentLogger, requestTimeoutMs: 200 });
  await expect(log.admin().listTopics()).rejects.toMatchObject({ code: "BROKER_NOT_AVAILABLE" });
  await expect.poll(() => dial).toHaveBeenCalled();
  await log.close();
  dial.mockClear();
  // A dial of the library would begin within the time that a few others take.
  for (let i = 0; i < 5; i++) {
    await new Promise((resolve) => connectTcp(port, "127.0.0.1").on("connect", resolve).unref());
  }
  expect(dial).not.toHaveBeenCalled();
  for (const socket of sockets) socket.destroy();
  mute.close();
});
