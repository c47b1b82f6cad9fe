// How a client chooses between advertised addresses and entries that relay.
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { startTestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { TcpBalancer } from "../../kit/faults/tcp-balancer.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { eventually } from "../../kit/waits/eventually.ts";
import { clientOf, type Entrances, startBehindEntrances } from "./entrances.ts";
import { startDroppingPort } from "./dropping-port.ts";

let rig: Entrances;

beforeAll(async () => {
  rig = await startBehindEntrances({ brokers: 3 });
});
beforeEach(() => rig.open());
afterAll(() => rig?.stop());

const portIn = (address: string): number => Number(address.split(":")[1]);

/** The ids that the brokers give when each is asked through its own connection. */
function idsOf({ log }: ReturnType<typeof clientOf>): Promise<number[]> {
  const ask = async (brokerId: number): Promise<number> => {
    const connection = await log.connection({ brokerId });
    const limits = { timeoutMs: 60_000 };
    return (await connection.call("MetadataService", "getMetadata", {}, limits)).brokerId;
  };
  return Promise.all([1, 2, 3].map(ask));
}

async function expectHealthy(address: string): Promise<void> {
  const health = await runStrata("cluster health --wait 60", { STRATALOG_BROKERS: address });
  expect(health).toMatchObject({ code: 0, stdout: "healthy\n" });
}

it("advertised addresses that work are used, without a warning", async () => {
  const { detours, sendToAll } = clientOf([rig.entry]);
  await sendToAll();
  expect(detours()).toEqual([]);
});

it('the route "entry" never dials an advertised address', async () => {
  let dialCount = 0;
  const counter = createServer((socket) => socket.destroy()).on("connection", () => dialCount++);
  onTestFinished(() => void counter.close());
  await once(counter.listen(0, "127.0.0.1"), "listening");
  await rig.leadTo(() => (counter.address() as AddressInfo).port);
  const client = clientOf([rig.entry], { route: "entry" });
  await client.sendToAll();
  expect(await idsOf(client)).toEqual([1, 2, 3]);
  const variables = { STRATALOG_BROKERS: rig.entry.address, STRATALOG_ROUTE: "entry" };
  expect(await runStrata("cluster health --wait 60", variables)).toMatchObject({ code: 0 });
  expect([dialCount, client.detours()]).toEqual([0, []]);
});

it("advertised addresses that lead to other brokers are avoided, with one warning", async () => {
  await rig.leadTo((id) => rig.portOf((id % 3) + 1));
  const client = clientOf([rig.entry]);
  expect(await idsOf(client)).toEqual([1, 2, 3]);
  await client.sendToAll();
  expect(client.detours()).toEqual([
    expect.stringMatching(`leads to broker \\d.*relayed through ${rig.entry.address}`),
  ]);
});

it("advertised addresses that lead to another cluster are avoided", async () => {
  await using other = await startTestCluster();
  await rig.leadTo(() => portIn(other.addresses[0]));
  await clientOf([rig.entry]).sendToAll();
  await expectHealthy(rig.entry.address);
});

it("entries that are down or silent do not block the one that works", async () => {
  using dropping = await startDroppingPort();
  await using down = await TcpBalancer.start();
  await rig.leadTo(() => dropping.port);
  const client = clientOf([dropping, down, rig.entry]);
  await client.sendToAll();
  expect(await idsOf(client)).toEqual([1, 2, 3]);
});

it("a client changes to another entry when its own goes away", async () => {
  await using first = await TcpBalancer.start([rig.portOf(2)]);
  await rig.shut();
  const client = clientOf([first, rig.entry]);
  await client.sendToAll();
  first.ports = [];
  await first.hangUp();
  await client.sendToAll();
});

it("a client leaves an entry that falls silent, long before its keepalive would", async () => {
  using dropping = await startDroppingPort();
  await using first = await TcpBalancer.start([rig.portOf(2)]);
  await rig.shut();
  const { log } = clientOf([first, rig.entry]);
  const producer = log.producer({ deliveryTimeoutMs: 25_000 });
  const send = (partition: number) => producer.send({ topic: "orders", partition, value: 1 });
  await Promise.all([0, 1, 2].map(send));
  first.ports = [dropping.port];
  first.drop();
  await Promise.all([0, 1, 2].map(send));
});

it("the cluster is healthy through a round-robin balancer", async () => {
  await using balancer = await TcpBalancer.start([1, 2, 3].map(rig.portOf));
  await rig.shut();
  await expectHealthy(balancer.address);
});

it("producers, consumers and workers return to direct connections, and lose nothing", async () => {
  await rig.shut();
  const { log, detours } = clientOf([rig.entry]);
  await log.admin().createTopic({ name: "moves", partitions: 3 });
  await log.admin().createQueue({ name: "mail", partitions: 3 });
  const [producer, queue] = [log.producer(), log.queue({ name: "mail" })];
  const read: number[][] = [[], [], []];
  const worked: number[] = [];
  const consumer = log.consumer({ group: "movers", topics: ["moves"], from: "earliest" });
  const ends = Promise.all([
    consumer.run({ handler: (record) => void read[record.partition].push(Number(record.text())) }),
    queue.work({ handler: (job) => void worked.push(Number(job.text())) }),
  ]);
  ends.catch(() => {});
  const sends: Promise<unknown>[] = [];
  let count = 0;
  const timer = setInterval(() => {
    const value = String(count++);
    sends.push(queue.add({ value }));
    for (const partition of [0, 1, 2])
      sends.push(producer.send({ topic: "moves", partition, value }));
  }, 20);
  try {
    await eventually("all are relayed", () => read.every((it) => it.length) && worked.length > 9);
    await rig.open();
    // Only the idle sockets of calls that any broker can serve stay at the entry.
    await eventually(
      () => `the entry has at most two connections, not ${rig.entry.live.size}`,
      () => rig.entry.live.size <= 2,
    );
    let relayed = await relayedBytes();
    await eventually("nothing is relayed while more is read", async () => {
      const [before, readCount] = [relayed, count + 20];
      await eventually("more is read", () => read.every(({ length }) => length > readCount));
      return before === (relayed = await relayedBytes());
    });
  } finally {
    clearInterval(timer);
  }
  await Promise.all(sends);
  const all = Array.from({ length: count }, (_, index) => index);
  await expect.poll(() => read).toEqual([all, all, all]);
  await expect.poll(() => worked.toSorted((a, b) => a - b)).toEqual(all);
  expect(log.metrics()).toMatchObject({ batchesRetried: 0, partitionsRevoked: 0 });
  expect(detours()).toHaveLength(1);
});

async function relayedBytes(): Promise<string | undefined> {
  const { body } = (await rig.cluster.broker(1).get("/metrics"))!;
  return /^stratalog_relayed_bytes_total .*/m.exec(body)![0];
}

it("a broker that restarts is not relayed", async () => {
  const client = clientOf([rig.entry]);
  await client.sendToAll();
  await rig.cluster.broker(2).kill();
  await client.sendToAll();
  const restart = rig.cluster.broker(2).start();
  await eventually("broker 2 responds", () => idsOf(client).then(Boolean, () => false), {
    pollMs: 5,
  });
  await restart;
  await client.sendToAll();
  expect(client.detours()).toEqual([]);
});

it("brokers may all advertise one load balancer", async () => {
  await using cluster = await ProcessCluster.create({ brokers: 3 });
  await using balancer = await TcpBalancer.start(
    cluster.brokers.map(({ plan }) => plan.clientPort),
  );
  const advertised = { "listeners.client.advertised.port": portIn(balancer.address) };
  for (const { plan } of cluster.brokers) Object.assign(plan.settings, advertised);
  await cluster.startAll();
  const client = clientOf([balancer]);
  await client.log.admin().createTopic({ name: "orders", partitions: 3 });
  await client.sendToAll();
  for (let round = 0; round < 3; round++) {
    expect(await idsOf(clientOf([balancer]))).toEqual([1, 2, 3]);
    const replication = await clientOf([balancer]).log.admin().describeReplication();
    expect(replication).toMatchObject({ leaderlessCount: 0, silentBrokers: [] });
  }
  await expectHealthy(balancer.address);
});
