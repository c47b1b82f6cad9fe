import { setTimeout as delay } from "node:timers/promises";
import { DEADLINES } from "@stratalog/base/testing";
import { connect, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  AcknowledgedLoad,
  doubled,
  type LoadOptions,
  missing,
  replayAll,
} from "../../kit/loads/acknowledged-load.ts";
import type { BrokerProcess } from "../../kit/clusters/broker-process.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { settled } from "../../kit/waits/settled.ts";
import { storedRecords } from "../../kit/observers/stored-records.ts";

// Processes that are killed, stopped and started under load: what was acknowledged is there, once.

const PARTITIONS = 3;
const STEADY = { recordsPerSecond: 1_000 };
/** Some writes are always under way, whenever a fault comes. */
const FULL_SPEED = {};

let cluster: ProcessCluster;
let client: Stratalog;

beforeAll(async () => {
  cluster = await ProcessCluster.start({ brokers: 3 });
  client = connect({ brokers: cluster.addresses, requestTimeoutMs: DEADLINES.requestMs });
});

afterAll(async () => {
  await client.close();
  await cluster[Symbol.asyncDispose]();
});

/** A topic for one test, with a load on it. */
async function loadOn(topic: string, options: LoadOptions = STEADY): Promise<AcknowledgedLoad> {
  await client.admin().createTopic({ name: topic, partitions: PARTITIONS, replicationFactor: 3 });
  return new AcknowledgedLoad(client, topic, options);
}

/** The broker that leads most partitions of the topic. */
async function leaderOfMost(topic: string): Promise<BrokerProcess> {
  for (;;) {
    const { partitions } = await client.admin().describeTopic(topic);
    const led = new Map<number, number>();
    for (const { leader } of partitions) {
      if (leader !== undefined) led.set(leader, (led.get(leader) ?? 0) + 1);
    }
    const [most] = [...led].toSorted((a, b) => b[1] - a[1]);
    if (most !== undefined) return cluster.broker(most[0]);
    await delay(20);
  }
}

describe("three brokers under load", () => {
  it("lose nothing when the leader is killed, and go on", async () => {
    const load = await loadOn("killed");
    await load.more(500);
    const leader = await leaderOfMost("killed");
    await leader.kill();
    await load.more(500);
    await leader.start();
    await load.more(500);
    await load.stop();
    await settled(cluster);
    const records = await replayAll(client, "killed");
    expect(missing(load.acknowledged, records)).toEqual([]);
    expect(doubled(records)).toEqual([]);
  });

  it("do not answer for a leader that slept: a replay through any of them has everything", async () => {
    const load = await loadOn("asleep");
    await load.more(500);
    const sleeper = await leaderOfMost("asleep");
    sleeper.signal("SIGSTOP");
    await load.more(500);
    await load.stop();
    sleeper.signal("SIGCONT");
    for (const broker of [sleeper, ...cluster.brokers.filter((other) => other !== sleeper)]) {
      await using through = connect({
        brokers: [broker.address],
        requestTimeoutMs: DEADLINES.requestMs,
      });
      const records = await replayAll(through, "asleep");
      expect(missing(load.acknowledged, records)).toEqual([]);
      expect(doubled(records)).toEqual([]);
    }
  });

  it("run no job twice when the leader is killed while workers hold them", async () => {
    const [name, count] = ["in-hand", 200];
    await client.admin().createQueue({ name, partitions: 1, lockMs: 600_000, backoffMs: 0 });
    await using queue = client.queue({ name });
    const begun: string[] = [];
    const mayEnd = Promise.withResolvers<void>();
    await queue.work({
      concurrency: 2 * count,
      handler(job) {
        begun.push(job.text() ?? "");
        return mayEnd.promise;
      },
    });
    const values = Array.from({ length: count }, (_, number) => `job ${number}`);
    await queue.addBatch(values.map((value) => ({ value })));
    await expect.poll(() => begun.length).toBe(count);
    const leader = await leaderOfMost(name);
    await leader.kill();
    const restarted = leader.start();
    // Jobs that the new leader took for free would go out before this one.
    await queue.add({ value: "after the kill" });
    await expect.poll(() => begun).toContain("after the kill");
    mayEnd.resolve();
    await expect.poll(() => queue.counts()).toMatchObject({ waiting: 0, locked: 0, dead: 0 });
    await restarted;
    expect(begun.toSorted()).toEqual([...values, "after the kill"].toSorted());
  });

  it("have every acknowledged record on every replica after all were killed at once", async () => {
    const load = await loadOn("all-killed", FULL_SPEED);
    await client.admin().alterConfig("all-killed", { set: { "retention.ms": "604800000" } });
    await load.more(500);
    await Promise.all(cluster.brokers.map((broker) => broker.kill()));
    await cluster.startAll();
    await load.more(500);
    await load.stop();
    await settled(cluster);
    const records = await replayAll(client, "all-killed");
    const { config } = await client.admin().describeTopic("all-killed");
    expect(missing(load.acknowledged, records)).toEqual([]);
    expect(doubled(records)).toEqual([]);
    expect(config.find(({ name }) => name === "retention.ms")?.value).toBe("604800000");
    await Promise.all(cluster.brokers.map((broker) => broker.kill()));
    for (const { plan } of cluster.brokers) {
      expect(await storedRecords(plan, "all-killed")).toEqual(records);
    }
  });
});
