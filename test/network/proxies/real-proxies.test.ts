// The manual's configurations of nginx, Traefik, Caddy and Envoy, in front of three broker processes.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { connect, type ConnectOptions } from "@stratalog/client";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { startGuardedBroker } from "../../kit/access-matrix/guarded-broker.ts";
import { testMatrix } from "../../kit/access-matrix/matrix.ts";
import { makeCertificates, pemOf, tlsSettings } from "../../kit/clusters/certificates.ts";
import { PASSWORD } from "../../kit/clusters/enforced-cluster.ts";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { relayedBytes } from "../../kit/clusters/hidden-cluster.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { condaProgram } from "../../kit/outside/conda-program.ts";
import { canRun, isRequired } from "../../kit/skips.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import {
  CADDY,
  ENVOY,
  ManualProxy,
  NGINX,
  type ProxyKind,
  type ProxyPlan,
  PUBLIC_NAME,
  TRAEFIK_HTTP,
  TRAEFIK_TCP,
} from "./manual-proxy.ts";
import { startService } from "./running-service.ts";

const runs = canRun({
  need: "proxies",
  isMet: isRequired("proxies"),
  name: "the manual's proxies",
  reason: "they take minutes: `npm run test:all -- proxies` runs them",
});
const hasEnvoy =
  runs &&
  canRun({
    need: "envoy",
    isMet: condaProgram("envoy", "envoy") !== undefined,
    name: "the manual's configuration of Envoy",
    reason: "there is no `envoy` on the PATH",
  });

/** With "one address", the brokers advertise ports on which nothing listens. */
type Layout = "one address" | "a port for each broker";

const hostOf = (id: number): string => `127.0.0.${id}`;

/** Brokers with TLS and the users "writer" and "reader", behind proxies. */
async function startBehind(kind: ProxyKind, layout: Layout, edit?: ProxyPlan["edit"]) {
  const cluster = await ProcessCluster.create({ brokers: 3 });
  onTestFinished(() => cluster[Symbol.asyncDispose]());
  const { directory, brokers } = cluster;
  makeCertificates(directory, ["127.0.0.1", PUBLIC_NAME]);
  const [shared = 0, httpPort = 0, ...advertised] = await freePorts(5);
  for (const [at, { plan }] of brokers.entries()) {
    Object.assign(plan.settings, tlsSettings("client", directory, "none"));
    Object.assign(plan.settings, tlsSettings("peer", directory, "required"));
    Object.assign(plan.settings, { "listeners.client.advertised.port": advertised[at] });
    // A proxy checks the same HTTP port on every broker, so each needs a host of its own.
    const host = hostOf(plan.id);
    Object.assign(plan.settings, tlsSettings("http", directory, "none"), {
      "listeners.client.host": host,
      "listeners.client.advertised.host": "127.0.0.1",
      "listeners.http.host": host,
    });
    const https = { host, servername: PUBLIC_NAME, ca: pemOf(directory, "ca.crt") };
    Object.assign(plan, { httpPort, https });
  }
  await cluster.startAll();
  const targets = brokers.map(({ plan }) => ({ host: hostOf(plan.id), port: plan.clientPort }));
  const plans =
    layout === "one address"
      ? [{ port: shared, brokers: targets }]
      : targets.map((own, at) => ({ port: advertised[at]!, brokers: [own, own, own] }));
  const proxies = plans.map(
    (plan) => new ManualProxy(kind, { ...plan, httpPort, directory, edit }),
  );
  for (const proxy of proxies) onTestFinished(() => proxy.kill());
  await Promise.all(proxies.map((proxy) => proxy.start()));

  const warnings: string[] = [];
  const options: ConnectOptions = {
    brokers: proxies.map(({ address }) => address),
    tls: { ca: pemOf(directory, "ca.crt") },
    requestTimeoutMs: 90_000,
    logger: { ...silentLogger, warn: (_, message) => void warnings.push(message) },
  };
  const logIn = (user: string) => {
    const log = connect({ ...options, auth: { user, password: PASSWORD } });
    onTestFinished(() => log.close({ timeoutMs: 1_000 }).catch(() => {}));
    return log;
  };
  await using first = connect(options);
  await first.access().init({ name: "writer", password: PASSWORD });
  const writer = logIn("writer");
  const grants = [{ right: "manage", resource: "cluster" }] as const;
  await writer.access().createUser({ name: "reader", password: PASSWORD, grants });
  await writer.access().setMode("enforce");
  const reader = logIn("reader");
  return { cluster, proxies, writer, reader, warnings };
}

/** Sends ten times nginx's default limit through each stream. */
async function sendMuch({ writer }: Awaited<ReturnType<typeof startBehind>>): Promise<void> {
  await writer.admin().createTopic({ name: "large", partitions: 1 });
  const producer = writer.producer();
  const value = Buffer.alloc(100_000);
  for (let count = 0; count < 100; count++) await producer.send({ topic: "large", value });
}

describe.skipIf(!runs)("behind a proxy", () => {
  it.each<readonly [string, Layout, ProxyKind]>([
    ["nginx", "one address", NGINX],
    ["nginx", "a port for each broker", NGINX],
    ["Traefik's TCP router", "one address", TRAEFIK_TCP],
    ["Traefik's HTTP router", "one address", TRAEFIK_HTTP],
    ["Traefik's HTTP router", "a port for each broker", TRAEFIK_HTTP],
    ["Caddy", "one address", CADDY],
    ...(hasEnvoy ? [["Envoy", "one address", ENVOY] as const] : []),
  ])(
    "a service outlasts restarts of %s with %s, restarts of each broker, and a frozen one",
    async (_name, layout, kind) => {
      const setup = await startBehind(kind, layout);
      const { cluster, proxies, warnings } = setup;
      const expectRound = await startService(setup);
      await expectRound("start");
      await sendMuch(setup);
      const { token } = await setup.writer.access().createToken();
      const counts = await Promise.all(cluster.brokers.map((each) => relayedBytes(each, token)));
      // A client whose direct connection is slow to open also probes the other addresses.
      const probeBytes = layout === "one address" ? 0 : 100_000;
      expect(counts.some((bytes) => bytes > probeBytes)).toBe(layout === "one address");

      await Promise.all(proxies.map((proxy) => proxy.kill()));
      await Promise.all(proxies.map((proxy) => proxy.start()));
      await expectRound("proxy");
      for (const broker of cluster.brokers) {
        await (broker.plan.id === 2 ? broker.stop() : broker.kill());
        await broker.start();
        await expectRound(`broker ${broker.plan.id}`);
      }
      // Broker 1 has run for the longest time, so most streams enter there.
      cluster.broker(1).signal("SIGSTOP");
      await expectRound("frozen").finally(() => cluster.broker(1).signal("SIGCONT"));
      expect(warnings.filter((line) => line.includes("client_max_body_size"))).toEqual([]);
    },
  );

  it("nginx's default limit is named in a warning", async () => {
    const edit = (text: string) => text.replace("client_max_body_size 0;", "");
    const setup = await startBehind(NGINX, "a port for each broker", edit);
    // nginx gives the status only before the broker's first response, and resets the stream later.
    const config = { "max.message.bytes": "4000000" };
    await setup.writer.admin().createTopic({ name: "large", partitions: 1, config });
    const record = { topic: "large", value: Buffer.alloc(2_000_000) };
    setup.writer
      .producer()
      .send(record)
      .catch(() => {});
    await eventually(
      () => `one of these names the setting: ${setup.warnings.join("\n")}`,
      () => setup.warnings.some((line) => line.includes("client_max_body_size")),
    );
  });
});

describe.skipIf(!runs)("the access matrix behind Caddy, which shares its connections", () => {
  let directory: string;
  let proxy: ManualProxy | undefined;
  afterAll(async () => {
    await proxy?.kill();
    rmSync(directory, { recursive: true });
  });
  testMatrix(() => {
    directory = mkdtempSync(join(tmpdir(), "stratalog-matrix-"));
    makeCertificates(directory, ["127.0.0.1", PUBLIC_NAME]);
    const startProxy = async (entry: number) => {
      const [port = 0] = await freePorts(1);
      const only = { host: "127.0.0.1", port: entry };
      proxy = new ManualProxy(CADDY, { port, brokers: [only, only, only], directory });
      await proxy.start();
      return port;
    };
    return startGuardedBroker({ certificates: directory, startProxy });
  }, "gRPC");
});
