// Clients behind one address keep their connections, unless the broker there fails them.
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { silentLogger } from "@stratalog/base";
import { connect, type Producer, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { codeOf, readAll } from "../../kit/clusters/enforced-cluster.ts";
import { createAt } from "../../kit/clusters/hidden-cluster.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { FaultyProxy } from "../../kit/faults/faulty-proxy.ts";
import { TcpBalancer } from "../../kit/faults/tcp-balancer.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import { clientOf } from "./entrances.ts";

const topic = "orders";
const record = { topic, key: "a", value: 1 };
let cluster: ProcessCluster;
let idleJob: string;

beforeAll(async () => {
  const settings = { "group.initial.rebalance.delay.ms": 0 };
  cluster = await ProcessCluster.start({ brokers: 3, settings });
  await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
  await log.admin().createTopic({ name: topic, partitions: 3 });
  await log.admin().createTopic({ name: "bank", partitions: 1, keyIndex: true });
  for (const name of ["mail", "idle"])
    await log.admin().createQueue({ name, partitions: 1, keepResultsMs: 60_000 });
  idleJob = (await log.queue({ name: "idle" }).add({ value: 1 })).address;
});
afterAll(() => cluster[Symbol.asyncDispose]());

/** A client with a round-robin balancer of its own, which begins at the broker `first`. */
async function behindBalancer(first = 1) {
  const ports = [0, 1, 2].map((at) => cluster.broker(((first - 1 + at) % 3) + 1).plan.clientPort);
  const balancer = await TcpBalancer.start(ports);
  onTestFinished(() => balancer[Symbol.asyncDispose]());
  const { log } = clientOf([balancer], { route: "entry" });
  return { balancer, log, producer: log.producer() };
}

const CALLS: Record<string, (log: Stratalog, producer: Producer) => Promise<unknown>> = {
  async "sends and transactions"(_log, producer) {
    await producer.send(record);
    await producer.transaction((tx) => tx.send(record));
  },
  async "replays and views"(log) {
    await readAll(log.replay({ topic }));
    await using _view = await log.materialize({ topic, fold: () => true });
  },
  async "members and waits for their group"(log, producer) {
    const to = await producer.send(record);
    await using consumer = log.consumer({ group: "table", topics: [topic], from: "earliest" });
    for await (const each of consumer) {
      if (each.offset !== to.offset) continue;
      await consumer.commit(each);
      break;
    }
    await log.admin().waitForGroup("table", { to });
    await log.admin().groupLag("table");
  },
  async entities(log) {
    const accounts = log.stream({ topic: "bank", initial: () => 0, fold: (sum) => sum + 1 });
    await accounts.update("a", { decide: () => [1] });
    await accounts.load("a");
  },
  async "jobs and workers"(log) {
    const queue = log.queue({ name: "mail" });
    await using _worker = await queue.work({ handler: () => "sent" });
    await queue.result(await queue.add({ value: 1 }));
  },
  async "waits that are given up"(log) {
    const queue = log.queue({ name: "idle" });
    expect(await codeOf(queue.result(idleJob, { signal: AbortSignal.timeout(50) }))).toBe(
      "ABORTED",
    );
  },
  async administration(log) {
    const admin = log.admin();
    await admin.alterConfig(topic, { reset: ["retention.ms"] });
    await admin.describeTopic(topic);
    await admin.listOffsets({ topic, at: "latest" });
    await admin.listGroups();
  },
  async "calls for a missing topic"(log) {
    expect(await codeOf(log.admin().deleteTopic("none"))).toBe("UNKNOWN_TOPIC_OR_PARTITION");
  },
};

// Sockets are opened on first use, so the count rises at first. A client that doubts its entry
// dials again after five calls and a second, and so never gets through twenty rounds.
it.each(Object.keys(CALLS))("the count of connections becomes flat under %s", async (kind) => {
  const { log, producer, balancer } = await behindBalancer();
  const counts: number[] = [];
  while (counts.length < 200 && counts.at(-20) !== balancer.connectionCount) {
    await Promise.all([CALLS[kind]!(log, producer), delay(100)]);
    counts.push(balancer.connectionCount);
  }
  expect(counts.at(-20), counts.join()).toBe(counts.at(-1));
});

it("a producer and a reader leave streams that a proxy has given to a frozen entry", async () => {
  const proxy = await FaultyProxy.start();
  onTestFinished(() => proxy.close());
  proxy.target = cluster.broker(1).plan.clientPort;
  await createAt(clientOf([...cluster.brokers]).log, "pinned", 2);
  const { log } = clientOf([{ address: `127.0.0.1:${proxy.port}` }], { route: "entry" });
  const view = await log.materialize({ topic: "pinned", follow: true, fold: () => true });
  const producer = log.producer();
  const passOn = async (key: string): Promise<void> => {
    await producer.send({ topic: "pinned", key, value: 1 });
    await eventually(`the view has "${key}"`, () => view.get(key) === true);
  };
  await passOn("before");
  cluster.broker(1).signal("SIGSTOP");
  proxy.target = cluster.broker(3).plan.clientPort;
  await passOn("after").finally(() => cluster.broker(1).signal("SIGCONT"));
});

it("clients leave an entry that waits with an empty disk", async () => {
  const broker = cluster.broker(3);
  await broker.stop();
  await rm(join(broker.plan.directory, "data"), { recursive: true });
  await broker.spawn();
  await eventually("it runs", async () => (await broker.get("/healthz"))?.status === 200);
  for (const first of [1, 2, 3]) {
    const { log, producer } = await behindBalancer(first);
    for (const call of Object.values(CALLS)) await call(log, producer);
  }
});
