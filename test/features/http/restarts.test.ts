// The HTTP gateway while it or its brokers are killed, stopped or replaced.
import { once } from "node:events";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { setTimeout as delay } from "node:timers/promises";
import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { freePorts } from "../../kit/clusters/free-ports.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { TcpBalancer } from "../../kit/faults/tcp-balancer.ts";
import { GatewayProcess } from "../../kit/http/gateway-process.ts";
import { eventsUntil, HttpCaller, requestHead } from "../../kit/http/http-caller.ts";
import { eventually } from "../../kit/waits/eventually.ts";

const RETRY_MS = 50;
const PAUSE_MS = 100;
const WRITES = {
  records: (n: number) => `/v1/topics/records/records?key=k${n % 7}`,
  events: () => "/v1/topics/events/events?key=cart",
  jobs: () => "/v1/queues/jobs/jobs",
};

let cluster: ProcessCluster;
let gateways: GatewayProcess[];

const newClient = () => connect({ brokers: cluster.addresses, logger: silentLogger });

async function createTopics(): Promise<void> {
  await using log = newClient();
  for (const name of [...Object.keys(WRITES), "plain"]) {
    const features = { deduplication: name !== "plain", keyIndex: name === "events" };
    await log.admin().createTopic({ name, partitions: 3, ...features });
  }
  await log.admin().createQueue({ name: "jobs" });
}

beforeAll(async () => {
  cluster = await ProcessCluster.start({ brokers: 3 });
  const flags = ["--brokers", cluster.addresses.join()];
  const ports = await freePorts(2);
  gateways = await Promise.all(ports.map((port) => GatewayProcess.start(flags, { port })));
  await createTopics();
});

afterAll(async () => {
  await Promise.all(gateways.map((gateway) => gateway.stop("SIGKILL")));
  await cluster[Symbol.asyncDispose]();
});

/** The numbers in a topic, in the order of each partition. */
async function storedIn(topic: string): Promise<{ partition: number; value: number }[]> {
  await using log = newClient();
  const stored = [];
  for await (const { partition, value } of log.replay({ topic })) {
    stored.push({ partition, value: Number(Buffer.from(value)) });
  }
  return byPartition(stored);
}

const ascending = (a: number, b: number) => a - b;
const byPartition = (records) => records.toSorted((a, b) => a.partition - b.partition);

/** Writers that number their values, and readers that resume as `EventSource` does. */
class Load {
  readonly acknowledged = { records: [], events: [], jobs: [], plain: [] };
  /** Writes without an id that were answered with "nothing was stored". */
  readonly refused: number[] = [];
  readonly received = { records: [], events: [] };
  readonly statuses = new Set<number>();
  /** The pause after each write. Without one, every writer has a write in flight. */
  pauseMs = PAUSE_MS;
  isWriting = true;
  isReading = true;
  readonly #caller: HttpCaller;
  #count = 0;

  constructor(caller: HttpCaller) {
    this.#caller = caller;
  }

  async writeWithIds(topic: keyof typeof WRITES): Promise<void> {
    while (this.isWriting) {
      const n = this.#count++;
      const headers = { "idempotency-key": `id-${n}` };
      while ((await this.#post(WRITES[topic](n), n, headers))?.status !== 200);
      this.acknowledged[topic].push(n);
    }
  }

  async writeWithoutIds(): Promise<void> {
    while (this.isWriting) {
      const n = this.#count++;
      const answer = await this.#post("/v1/topics/plain/records", n);
      if (answer?.status === 200) this.acknowledged.plain.push(n);
      else if (answer?.outcomeUnknown === false) this.refused.push(n);
    }
  }

  async read(topic: "records" | "events", path: string): Promise<void> {
    for (let lastId = ""; this.isReading; await delay(RETRY_MS)) {
      const events = this.#caller.follow(path, { headers: { "last-event-id": lastId } });
      for (let next; (next = await events.next().catch(() => undefined))?.done === false;) {
        const { name, id = lastId, data } = next.value;
        lastId = id;
        if (name === "message") {
          this.received[topic].push({ partition: data.partition, value: data.value });
        } else if (data.status !== undefined) this.statuses.add(data.status);
      }
    }
  }

  /** Waits until every writer and reader has got further. */
  async progress(): Promise<void> {
    const lists = [...Object.values(this.acknowledged), ...Object.values(this.received)];
    const goals = lists.map(({ length }) => length + 10);
    await eventually(
      () => `the load goes on: ${lists.map(({ length }) => length).join()} of ${goals.join()}`,
      () => lists.every(({ length }, index) => length >= goals[index]),
    );
  }

  /** Resolves with undefined if the answer is lost. */
  async #post(path: string, n: number, headers = {}) {
    const answer = await this.#caller.call(path, { body: `${n}`, headers }).catch(() => undefined);
    if (answer !== undefined) this.statuses.add(answer.status);
    await delay(answer?.status === 200 ? this.pauseMs : RETRY_MS);
    return answer;
  }
}

it("writes with an id are stored once and streams resume, while processes are killed", async () => {
  await using balancer = await TcpBalancer.start(gateways.map(({ port }) => port));
  const load = new Load(new HttpCaller(balancer.port));
  onTestFinished(() => void (load.isWriting = load.isReading = false));
  const topics = Object.keys(WRITES);
  const writers = [...topics, ...topics].map((topic) => load.writeWithIds(topic));
  writers.push(load.writeWithoutIds(), load.writeWithoutIds());
  const readers = [
    load.read("records", "/v1/topics/records/records"),
    load.read("events", WRITES.events()),
  ];
  await load.progress();
  for (const [index, gateway] of gateways.entries()) {
    const broker = cluster.broker(index + 1);
    load.pauseMs = 0;
    await load.progress();
    // The writes that wait for a new leader are then in flight when the gateway ends.
    await broker.kill();
    await gateway.stop("SIGKILL");
    load.pauseMs = PAUSE_MS;
    await load.progress();
    await Promise.all([broker.start(), gateway.start()]);
  }
  // Delayed answers are lost after their writes are stored, so those are repeated.
  balancer.roundTripMs = 200;
  for (let cut = 0; cut < 5; cut++) await delay(150 + 30 * cut).then(() => balancer.cut());
  balancer.roundTripMs = 0;
  await load.progress();
  load.isWriting = false;
  await Promise.all(writers);

  for (const topic of topics) {
    const stored = await storedIn(topic);
    expect(stored.map(({ value }) => value).toSorted(ascending)).toEqual(
      load.acknowledged[topic].toSorted(ascending),
    );
    if (topic in load.received)
      await expect.poll(() => byPartition(load.received[topic])).toEqual(stored);
  }
  const plain = (await storedIn("plain")).map(({ value }) => value);
  expect(new Set(plain).size).toBe(plain.length);
  expect(load.acknowledged.plain.filter((n) => !plain.includes(n))).toEqual([]);
  expect(load.refused.filter((n) => plain.includes(n))).toEqual([]);
  expect([200, 503, 504]).toEqual(expect.arrayContaining([...load.statuses]));
  load.isReading = false;
  balancer.ports = [];
  balancer.cut();
  await Promise.all(readers);
});

it("SIGTERM answers waits, ends streams, and lets a write finish", async () => {
  const gateway = gateways[1];
  const { job } = await gateway.call(WRITES.jobs(), { body: "1" });
  const streams = ["/v1/topics/plain/records?from=latest", "/v1/topics/events/events?key=idle"].map(
    (path) => gateway.follow(path),
  );
  for (const stream of streams) await eventsUntil(stream, "caughtUp");
  const head = ["content-length: 2", "expect: 100-continue"];
  const upload = gateway.sendRaw(requestHead("POST /v1/topics/records/records", ...head));
  await once(upload, "readable");
  const page = gateway.call("/v1/topics/plain/records?from=latest&waitMs=25000");
  const wait = gateway.call(`/v1/queues/jobs/jobs/${job}?waitMs=25000`);
  // Five requests, and the buffers of the readers that wait: two of a topic, and one of a key.
  await expect.poll(() => gateway.gauge("memory_used_bytes")).toBe((5 * 64 + 2 * 1024 + 64) * 1024);

  const exit = gateway.stop();
  // The upload keeps the gateway running, so these answers do not come from its last moment.
  expect(await page).toMatchObject({ status: 200, records: [], headers: { connection: "close" } });
  expect(await wait).toMatchObject({ status: 200, state: "waiting" });
  for (const stream of streams) expect(await eventsUntil(stream)).toEqual([]);
  upload.write("-1");
  expect(await text(upload)).toContain("HTTP/1.1 200 OK");
  expect(await exit).toBe(0);
  expect((await storedIn("records")).filter(({ value }) => value === -1)).toHaveLength(1);
});

it("a gateway serves a new cluster at the same addresses, and refuses old positions", async () => {
  const [gateway] = gateways;
  const entity = "/v1/topics/events/events?key=wiped";
  const write = async () => ({
    revision: (await gateway.call(entity, { body: "1" })).revision,
    job: (await gateway.call(WRITES.jobs(), { body: "1" })).job,
    cursor: (await gateway.call("/v1/topics/events/records?from=latest")).cursor,
  });
  const old = await write();
  const streams = [entity, "/v1/topics/events/records?from=latest"].map((path) =>
    gateway.follow(path),
  );
  for (const stream of streams) await eventsUntil(stream, "caughtUp");

  for (const broker of cluster.brokers) await broker.kill();
  for (const { plan } of cluster.brokers)
    await rm(join(plan.directory, "data"), { recursive: true });
  expect(await gateway.call("/healthz")).toMatchObject({ status: 200 });
  await cluster.startAll();
  await createTopics();
  for (const stream of streams) {
    expect((await eventsUntil(stream)).at(-1)).toMatchObject({
      name: "problem",
      data: { status: 503 },
    });
  }

  const statusesOf = async ({ revision, job, cursor }) => [
    (await gateway.call(`/v1/topics/events/records?cursor=${cursor}`)).status,
    (await gateway.call(`${entity}&from=${revision}`)).status,
    (await gateway.call(`/v1/queues/jobs/jobs/${job}`)).status,
    (await gateway.call(`${entity}&expected=${revision}`, { body: "2" })).status,
  ];
  const fresh = await write();
  // The same offsets as in the new cluster, so that only the origin can tell them apart.
  const inOld = (name: string) => fresh[name].replace(/[^.]+$/, old[name].split(".").at(-1));
  const stale = { cursor: old.cursor, revision: inOld("revision"), job: inOld("job") };
  expect(await statusesOf(stale)).toEqual([410, 410, 410, 409]);
  expect(await statusesOf(fresh)).toEqual([200, 200, 200, 200]);
});
