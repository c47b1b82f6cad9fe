// Kafka's share consumers, unmodified, on the queues of three brokers.
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { WireClient } from "@stratalog/gateways/testing";
import { findCoordinatorApi, shareGroupDescribeApi } from "@stratalog/kafka-protocol";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { eventually } from "../../kit/waits/eventually.ts";
import { canRun, isRequired } from "../../kit/skips.ts";
import { ClientProcess } from "../scenarios/client-process.ts";
import { builtGoClients } from "../../kit/outside/kafka/installed-clients.ts";
import { StratalogServer } from "../scenarios/stratalog-server.ts";
import { type Delivery, deliveriesOf, type ShareClient, shareClients } from "./share-clients.ts";

const isPossible = canRun({
  need: "kafka-clients",
  isMet: isRequired("kafka-clients"),
  name: "share consumers of Java, franz-go and librdkafka",
  reason: "they need Python 3.15, Go 1.27, Java 25 and Maven 3.10: STRATALOG_REQUIRE=kafka-clients",
});
const clients = isPossible ? await shareClients() : [];
const franz = isPossible ? join(await builtGoClients(), "franz") : "";
const CODECS = ["none", "gzip", "snappy", "lz4", "zstd"] as const;
/** More than the 10 that the programs take at a time, so that the broker cuts batches. */
const BATCH_JOBS = 25;
const WORK_MS = 10;
const ADD_EVERY_MS = 100;

let server: StratalogServer;

function start({ command }: ShareClient, name: string, workMs = 0): ClientProcess {
  const member = new ClientProcess(command, server.bootstrap, name, name, workMs);
  onTestFinished(() => member.kill());
  return member;
}

function numbered(prefix: string, count: number): { readonly value: string }[] {
  return Array.from({ length: count }, (_, number) => ({ value: `${prefix}-${number}` }));
}

function valuesOf(list: readonly { readonly value: string }[]): string[] {
  return list.map(({ value }) => value).toSorted();
}

/** Adds jobs by franz-go, which writes every codec, and compresses only what gets smaller. */
async function addPacked(topic: string, jobs: readonly { value: string }[], codec: string) {
  await using producer = new ClientProcess([franz], "produce", server.bootstrap, topic, codec);
  const rest = { key: "k".repeat(200), headers: {}, timestamp: Date.now() };
  producer.write(jobs.map((job) => JSON.stringify({ ...job, ...rest })));
  await producer.finish();
}

async function untilFinished(name: string): Promise<void> {
  await eventually(`the jobs of ${name} are done or dead`, async () => {
    const { counts, failures } = await server.client.admin().describeQueue(name);
    const { waiting, delayed, locked, retrying } = counts;
    return failures.length === 0 && waiting + delayed + locked + retrying === 0;
  });
}

/** Adds jobs at a steady rate, until the returned function is called. That resolves with them. */
function keepAdding(name: string, count: number): () => Promise<readonly { value: string }[]> {
  const stopped = new AbortController();
  onTestFinished(() => stopped.abort());
  const adding = (async () => {
    await using queue = server.client.queue({ name });
    const added = [];
    while (!stopped.signal.aborted) {
      const jobs = numbered(`job-${added.length}`, count);
      await Promise.all([
        queue.addBatch(jobs.map((job) => ({ ...job, key: job.value }))),
        delay(ADD_EVERY_MS),
      ]);
      added.push(...jobs);
    }
    return added;
  })();
  return () => {
    stopped.abort();
    return adding;
  };
}

/** Waits until each program has printed more lines. */
async function untilEachWorks(members: readonly ClientProcess[]): Promise<void> {
  const waits = members.map((member) => {
    const wantedCount = member.lines.length + 30;
    return member.until("more jobs", () => member.lines.length >= wantedCount);
  });
  await Promise.all(waits);
}

/** The group's coordinator, and how many members it knows with their topics. */
async function askCoordinator(groupId: string, port: number) {
  using client = await WireClient.connect(port);
  const found = await client.call(findCoordinatorApi, 3, { key: groupId });
  if (found.errorCode !== 0) return undefined;
  using coordinator = await WireClient.connect(found.port);
  const request = { groupIds: [groupId], includeAuthorizedOperations: false };
  const { groups } = await coordinator.call(shareGroupDescribeApi, 1, request);
  const members = groups[0]?.members.filter((each) => each.subscribedTopicNames.length > 0);
  return { brokerId: found.nodeId, memberCount: members?.length };
}

describe.skipIf(!isPossible)("share consumers", () => {
  beforeAll(async () => {
    server = await StratalogServer.start();
  });

  afterAll(async () => {
    await server[Symbol.asyncDispose]();
  });

  for (const client of clients) {
    it(`${client.name} gets cut and whole batches of every codec, by priority and in time`, async () => {
      const name = `alone-${client.name}`;
      await server.client.admin().createQueue({ name, partitions: 1, backoffMs: 0 });
      const plain = [];
      for (const compression of CODECS) {
        for (const jobs of [numbered(compression, BATCH_JOBS), numbered(`few-${compression}`, 2)]) {
          await addPacked(name, jobs, compression);
          plain.push(...jobs);
        }
      }
      await using queue = server.client.queue({ name });
      const special = [{ value: "release" }, { value: "reject" }, { value: "urgent", priority: 9 }];
      await queue.addBatch([{ value: "tomorrow", delayMs: 86_400_000 }, ...special]);
      await queue.counts();

      const member = start(client, name);
      const expected = [...plain, ...special, { value: "release" }];
      await member.until("all jobs", () => member.lines.length >= expected.length);
      await member.stop();
      const deliveries = deliveriesOf(member);
      expect(valuesOf(deliveries)).toEqual(valuesOf(expected));
      expect(valuesOf(deliveries.slice(0, 10))).toContain("urgent");
      expect(
        deliveries.filter(({ attempt, isConfirmed }) => attempt !== 1 || !isConfirmed),
      ).toEqual([{ value: "release", attempt: 2, isConfirmed: true }]);
      expect(await queue.counts()).toMatchObject({ waiting: 0, delayed: 1, locked: 0, dead: 1 });
      expect(await queue.peek({ state: "dead" })).toMatchObject([{ error: { code: "REJECTED" } }]);
    });
  }

  it("fail on a compacted topic, and but for librdkafka tell why", async () => {
    const config = { "cleanup.policy": "compact" };
    await server.client.admin().createTopic({ name: "table", config });
    for (const client of clients) {
      const reason = client.name === "confluent" ? "INVALID_REQUEST" : "topic table is compacted";
      await expect(start(client, "table").finish()).rejects.toThrow(reason);
    }
  });

  it("share a queue with a worker of the SDK through a leader's kill, and each job is done", async () => {
    const name = "mixed";
    await server.client.admin().createQueue({ name, partitions: 3, lockMs: 10_000 });
    const members = clients.map((client) => start(client, name, WORK_MS));
    const native: Delivery[] = [];
    await using queue = server.client.queue({ name });
    await queue.work({
      handler: async (job, { attempt }) => {
        await delay(WORK_MS);
        await job.done();
        native.push({ value: job.text() ?? "", attempt, isConfirmed: true });
      },
    });
    const stopAdding = keepAdding(name, 10);
    await untilEachWorks(members);
    const restart = await server.killLeader(name);
    await eventually("every partition has a leader", async () => {
      return (await server.client.admin().describeQueue(name)).failures.length === 0;
    });
    await untilEachWorks(members);
    await restart();
    await untilEachWorks(members);
    const added = await stopAdding();
    await untilFinished(name);
    await Promise.all(members.map((member) => member.stop()));
    await queue.close();

    const all = [...native, ...members.flatMap(deliveriesOf)];
    const shares = members.map(({ lines }, at) => `${clients[at]?.name} ${lines.length}`);
    const again = `${all.length - added.length} ran again`;
    process.stdout.write(
      `${added.length} jobs: SDK ${native.length}, ${shares.join(", ")}; ${again}\n`,
    );
    expect(native.length).toBeGreaterThan(0);
    expect([...new Set(valuesOf(all))]).toEqual(valuesOf(added));
    expect((await server.client.admin().describeQueue(name)).counts.dead).toBe(0);
    // No two workers had the same attempt, and none got a job after it was confirmed.
    expect(new Set(all.map(({ value, attempt }) => `${value} ${attempt}`)).size).toBe(all.length);
    const confirmed = new Map(all.filter((one) => one.isConfirmed).map((one) => [one.value, one]));
    expect(confirmed.size).toBe(all.filter((one) => one.isConfirmed).length);
    const late = all.filter((one) => one.attempt > (confirmed.get(one.value)?.attempt ?? Infinity));
    expect(late).toEqual([]);
  });

  it("notice nothing when their coordinator is killed", async () => {
    const admin = server.client.admin();
    const ports = server.bootstrap.split(",").map((address) => Number(address.split(":")[1]));
    // A queue whose coordinator is not the leader of its partition.
    let place: { name: string; leader: number; coordinator: number } | undefined;
    for (let number = 0; place === undefined; number++) {
      const name = `coordinated-${number}`;
      await admin.createQueue({ name, partitions: 1 });
      const leader = (await admin.describeQueue(name)).partitions[0]?.leader ?? 0;
      const coordinator = (await askCoordinator(name, ports[0] ?? 0))?.brokerId ?? leader;
      if (coordinator !== leader) place = { name, leader, coordinator };
    }
    const { name, leader, coordinator } = place;
    const members = clients.map((client) => start(client, name, WORK_MS));
    const stopAdding = keepAdding(name, 10);
    await untilEachWorks(members);
    const restart = await server.killBroker(coordinator);
    await eventually("a new coordinator knows all members", async () => {
      const now = await askCoordinator(name, ports[leader - 1] ?? 0).catch(() => undefined);
      return now?.memberCount === clients.length;
    });
    await untilEachWorks(members);
    const added = await stopAdding();
    await untilFinished(name);
    await Promise.all(members.map((member) => member.stop()));
    await restart();
    const all = members.flatMap(deliveriesOf);
    expect(valuesOf(all)).toEqual(valuesOf(added));
    expect(all.filter(({ attempt, isConfirmed }) => attempt > 1 || !isConfirmed)).toEqual([]);
  });
});
