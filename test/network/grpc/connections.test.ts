// A client whose cluster starts late, whose network fails, or whose callers go away.
import { execFile } from "node:child_process";
import dns from "node:dns";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { silentLogger } from "@stratalog/base";
import { connect, type Stratalog } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
import { afterAll, describe, expect, it, vi } from "vitest";
import { TcpBalancer } from "../../kit/faults/tcp-balancer.ts";
import { STRATA } from "../../kit/strata/strata-program.ts";

afterAll(() => vi.restoreAllMocks());

async function startBehind(proxy: TcpBalancer) {
  const settings = { "listeners.client.advertised.port": proxy.port };
  const cluster = await startTestCluster({ settings });
  proxy.ports = [Number(cluster.addresses[0]?.split(":")[1])];
  return cluster;
}

function createAll(log: Stratalog) {
  return Promise.all([
    log.admin().createTopic({ name: "orders", partitions: 1 }),
    log.admin().createTopic({ name: "events", partitions: 1, keyIndex: true }),
    log.admin().createQueue({ name: "mail" }),
  ]);
}

describe("a client", () => {
  it("waits in every call for a cluster whose name does not resolve yet", async () => {
    await using proxy = await TcpBalancer.start();
    let resolves = false;
    const real = dns.promises.lookup;
    vi.spyOn(dns.promises, "lookup").mockImplementation(async (name, options) => {
      if (name !== "localhost") return await real(name, options);
      if (!resolves) throw new Error("getaddrinfo ENOTFOUND localhost");
      return [{ address: "127.0.0.1", family: 4 }];
    });
    const warn = vi.fn();
    const brokers = [`localhost:${proxy.port}`];
    await using hasty = connect({ brokers });
    const log = connect({ brokers, requestTimeoutMs: 120_000, logger: { ...silentLogger, warn } });
    const member = (group: string) => log.consumer({ group, topics: ["orders"], from: "earliest" });
    const handled = (start) =>
      new Promise((resolve, reject) => {
        start({ handler: () => resolve(true) }).catch(reject);
      });
    const calls = Promise.allSettled([
      log.admin().createQueue({ name: "other" }),
      log.producer().send({ topic: "orders", value: "one" }),
      log.queue({ name: "mail" }).add({ value: "one" }),
      log.stream({ topic: "events" }).append("key", [{ type: "made" }]),
      handled((options) => member("a").run(options)),
      handled((options) => member("b").transform(options)),
      handled((options) => log.queue({ name: "mail" }).work(options)),
    ]);
    await expect(hasty.admin().listTopics()).rejects.toMatchObject({
      code: "BROKER_NOT_AVAILABLE",
    });
    await delay(2_000);
    await using _cluster = await startBehind(proxy);
    await using _log = log;
    // Calls wait only briefly for a missing queue or topic, so they must not race its creation.
    await using operator = connect({ brokers: [proxy.address] });
    await createAll(operator);
    resolves = true;
    expect((await calls).flatMap(({ reason }) => reason?.message ?? [])).toEqual([]);
    expect(warn).toHaveBeenCalledWith({ cause: "brokers" }, expect.stringContaining("waiting"));
  });

  it("waits for a cluster to log in to, as strata does with --request-timeout", async () => {
    await using proxy = await TcpBalancer.start();
    await using _cluster = await startBehind(proxy);
    const options = { brokers: [proxy.address], requestTimeoutMs: 120_000, logger: silentLogger };
    const auth = { user: "admin", password: "a long test password" };
    {
      await using first = connect(options);
      await createAll(first);
      await first.access().init({ name: auth.user, password: auth.password });
      await using admin = connect({ ...options, auth });
      await admin.access().setMode("enforce");
    }
    const { ports } = proxy;
    proxy.ports = [];
    await using log = connect({ ...options, auth });
    await using stranger = connect({ ...options, auth: { ...auth, password: "wrong" } });
    const env = { ...process.env, STRATALOG_USER: auth.user, STRATALOG_PASSWORD: auth.password };
    const args = [STRATA, "topic", "list", "--brokers", proxy.address];
    const list = (...flags) => promisify(execFile)(process.execPath, [...args, ...flags], { env });
    const calls = Promise.allSettled([
      list("--request-timeout", "2m"),
      log.producer().send({ topic: "orders", value: "one" }),
      log
        .consumer({ group: "a", topics: ["orders"], from: "earliest" })
        .batches()
        .next(),
      log.queue({ name: "mail" }).work({ handler() {} }),
      stranger.admin().listTopics(),
    ]);
    await expect(list()).rejects.toMatchObject({ stderr: expect.stringContaining(proxy.address) });
    await delay(2_000);
    proxy.ports = ports;
    expect((await calls).flatMap(({ reason }) => reason?.code ?? [])).toEqual([
      "AUTHENTICATION_FAILED",
    ]);
  });

  it("runs a job with one attempt that was sent into a dropped connection", async () => {
    await using proxy = await TcpBalancer.start();
    await using _cluster = await startBehind(proxy);
    await using log = connect({ brokers: [proxy.address], logger: silentLogger });
    // The lock outlasts the test, so only a release can bring the job back.
    await log.admin().createQueue({ name: "mail", attempts: 1, lockMs: 3_600_000 });
    const handler = vi.fn();
    await log.queue({ name: "mail" }).work({ handler });
    await log.queue({ name: "mail" }).counts();
    proxy.drop();
    await using other = connect({ brokers: [proxy.address] });
    await other.queue({ name: "mail" }).add({ value: "one" });
    await expect.poll(() => handler.mock.calls.length).toBe(1);
  });

  it("does not wait at its close for aborted calls that never reached a cluster", async () => {
    await using proxy = await TcpBalancer.start();
    const log = connect({ brokers: [proxy.address], requestTimeoutMs: 300_000 });
    const signal = AbortSignal.timeout(200);
    const record = { topic: "orders", value: "one" };
    const calls = await Promise.allSettled([
      log.admin().createTopic({ name: "orders" }, { signal }),
      log.producer().send(record, { signal }),
      log.producer().transaction((tx) => tx.send(record), { signal }),
      log.queue({ name: "mail" }).add({ value: "one" }, { signal }),
      log.queue({ name: "mail" }).work({ handler() {}, signal }),
      log.stream({ topic: "events" }).append("key", [{ type: "made" }], { signal }),
      log.replay({ topic: "orders", signal }).start(),
    ]);
    expect(calls.map(({ reason }) => reason?.code)).toEqual(calls.map(() => "ABORTED"));
    await log.close({ timeoutMs: 300_000 });
  });

  // The keepalive alone needs at least 30 seconds, which none of these calls has.
  it.concurrent.each([
    ["send", (log, _, options) => log.producer().send({ topic: "orders", value: "x" }, options)],
    ["read", (log, _, options) => log.admin().listTopics(options)],
    ["change", (log, name, options) => log.admin().createTopic({ name }, options)],
    ["streamed call", (log, _, options) => log.stream({ topic: "events" }).read("key", options)],
  ])("completes a %s after its connections were dropped silently", async (_, call) => {
    await using proxy = await TcpBalancer.start();
    await using _cluster = await startBehind(proxy);
    await using log = connect({
      brokers: [proxy.address],
      requestTimeoutMs: 60_000,
      logger: silentLogger,
    });
    await createAll(log);
    await call(log, "first", {});
    proxy.drop();
    await delay(1_100);
    await expect(
      call(log, "second", { signal: AbortSignal.timeout(25_000) }),
    ).resolves.toBeDefined();
  });

  it("keeps its connections on a slow link", async () => {
    await using proxy = await TcpBalancer.start();
    await using _cluster = await startBehind(proxy);
    await using log = connect({
      brokers: [proxy.address],
      requestTimeoutMs: 60_000,
      logger: silentLogger,
    });
    await createAll(log);
    const producer = log.producer({ compression: "none" });
    await producer.send({ topic: "orders", value: "small" });
    const before = [...proxy.live];
    proxy.bytesPerMs = 80;
    await producer.send({ topic: "orders", value: new Uint8Array(500_000) });
    expect(before.filter((socket) => !proxy.live.has(socket))).toHaveLength(0);
  });

  it("gets back the streams of aborted consumers and job loops that nobody iterates", async () => {
    await using cluster = await startTestCluster({ settings: { "connection.max.streams": 4 } });
    await using log = cluster.connect({ requestTimeoutMs: 60_000, logger: silentLogger });
    await createAll(log);
    await log.producer().send({ topic: "orders", value: "news" });
    const queue = log.queue({ name: "mail" });
    const assign = [{ topic: "orders", partition: 0, offset: 0 }];
    // The client may have 128 streams of each kind.
    for (let visit = 1; visit <= 140; visit++) {
      const request = new AbortController();
      const { signal } = request;
      const read = await log.consumer({ assign, signal })[Symbol.asyncIterator]().next();
      expect(read.value.text()).toBe("news");
      await queue.add({ value: "job" });
      await (await queue.jobs({ signal }).next()).value.done();
      request.abort();
    }
  });
});
