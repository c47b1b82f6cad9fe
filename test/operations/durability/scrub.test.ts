import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import { connect, type Stratalog } from "@stratalog/client";
import { expect, it } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { filesEndingIn, flipBitAt, flipStoredBit } from "../../kit/faults/flip-stored-bit.ts";
import {
  AcknowledgedLoad,
  doubled,
  missing,
  replayAll,
} from "../../kit/loads/acknowledged-load.ts";
import { runsLong } from "../../kit/long-tests.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

const TOPIC = "ledger";
const OLD_COUNT = 60;
const IDS = [1, 2, 3];
const WAIT_SECONDS = `${Math.ceil(DEADLINES.waitMs / 1_000)}`;
const canBeSlow = runsLong("a scrub across a restart", "scrubber.test.ts has the rule");

/**
 * Three brokers with several full segments, in which record `n` begins with "entry n;". The restart
 * writes a checkpoint and the key index's files, and empties the caches.
 */
async function agedCluster(settings: Record<string, number> = {}): Promise<ProcessCluster> {
  const cluster = await ProcessCluster.start({ brokers: 3, settings });
  try {
    await using client = connect({
      brokers: cluster.addresses,
      requestTimeoutMs: DEADLINES.requestMs,
    });
    const config = { "segment.bytes": "1048576" };
    await client.admin().createTopic({ name: TOPIC, partitions: 1, config });
    await using producer = client.producer();
    // The load leaves this topic alone, so no merge reads its key index before the scrub does.
    await client.admin().createTopic({ name: "accounts", partitions: 1, keyIndex: true });
    await producer.send({ topic: "accounts", key: "ann", value: "opened" });
    for (let at = 0; at < OLD_COUNT; at++) {
      await producer.send({
        topic: TOPIC,
        key: `old ${at}`,
        value: `entry ${at};`.padEnd(100_000),
      });
    }
    await run(cluster, "health", "--wait", WAIT_SECONDS);
    await Promise.all(IDS.map((id) => cluster.broker(id).stop()));
    await cluster.startAll();
    expect(await run(cluster, "health", "--wait", WAIT_SECONDS)).toMatchObject({ code: 0 });
    return cluster;
  } catch (error) {
    await cluster[Symbol.asyncDispose]();
    throw error;
  }
}

function run(cluster: ProcessCluster, ...words: string[]) {
  return runStrata(`cluster ${words.join(" ")}`, { STRATALOG_BROKERS: cluster.addresses.join() });
}

async function metricsOf(cluster: ProcessCluster, id: number): Promise<string> {
  return await (await fetch(`http://127.0.0.1:${cluster.broker(id).plan.httpPort}/metrics`)).text();
}

async function scrubOf(client: Stratalog, id: number) {
  return (await client.admin().describeScrub({ brokers: [id] })).brokers[0];
}

it("a scrub under load repairs bits that flipped on all three brokers", async () => {
  await using cluster = await agedCluster();
  await using client = connect({
    brokers: cluster.addresses,
    requestTimeoutMs: DEADLINES.requestMs,
  });
  const directoryOf = (id: number): string => cluster.broker(id).plan.directory;
  const load = new AcknowledgedLoad(client, TOPIC, { recordsPerSecond: 100 });
  await load.more(50);
  for (const id of IDS) {
    // The first flips share a segment, so no broker has an intact copy of that file.
    for (const at of [id, 12 * id + 3]) await flipStoredBit(directoryOf(id), `entry ${at};`);
  }
  const [runPath = ""] = (await filesEndingIn(directoryOf(1), ".run")).toSorted();
  await flipBitAt(runPath, 100);
  const indexPath = (await filesEndingIn(directoryOf(2), ".idx")).toSorted()[4] ?? "";
  const intactIndex = await readFile(indexPath);
  await flipBitAt(indexPath, intactIndex.length - 10);

  const scrubbed = await run(cluster, "scrub", "--wait");
  expect(scrubbed).toMatchObject({ code: 0 });
  for (const id of IDS) {
    for (const at of [id, 12 * id + 3]) {
      expect(scrubbed.stdout).toContain(
        `broker ${id} repaired offset ${at} of ledger/0 from broker`,
      );
    }
    expect(await metricsOf(cluster, id)).toMatch(/^stratalog_repaired_ranges_total 2$/m);
  }
  expect(scrubbed.stdout).toContain("broker 1 found damage in the key index of 1 partition");
  expect(await readFile(indexPath)).toEqual(intactIndex);
  const health = async () => JSON.parse((await run(cluster, "health", "--json")).stdout);
  await expect.poll(health, { interval: 500 }).toEqual({
    isHealthy: true,
    problems: [],
    scrub: { lastPassAtMs: expect.any(Number), repairedRangeCount: 6 },
  });

  await load.more(50);
  await load.stop();
  expect(Object.fromEntries(load.failures)).toEqual({});
  const again = await run(cluster, "scrub", "--wait", "--json");
  const clean = { lastPass: { repairedRangeCount: 0, rebuiltIndexCount: 0 }, repaired: [] };
  expect(JSON.parse(again.stdout)).toMatchObject({ brokers: [clean, clean, clean] });
  const records = await replayAll(client, TOPIC);
  expect([missing(load.acknowledged, records), doubled(records)]).toEqual([[], []]);
  expect(records).toHaveLength(OLD_COUNT + load.acknowledged.length);
  await Promise.all(IDS.map((id) => cluster.broker(id).stop()));
  for (const id of IDS) {
    expect(await runStrata(`log verify ${join(directoryOf(id), "data")}`, {})).toMatchObject({
      code: 0,
    });
  }
});

it.runIf(canBeSlow)(
  "a pass survives a restart, and ends by naming a range without a good copy",
  async () => {
    await using cluster = await agedCluster({ "scrub.io.max.bytes.per.second": 1_500_000 });
    await using client = connect({
      brokers: cluster.addresses,
      requestTimeoutMs: DEADLINES.requestMs,
    });
    for (const id of IDS) await flipStoredBit(cluster.broker(id).plan.directory, "entry 3;");
    const waiting = run(cluster, "scrub", "--wait");
    await expect
      .poll(async () => (await scrubOf(client, 2))?.runningPass?.verifiedBytes)
      .toBeGreaterThan(2_500_000);
    await cluster.broker(2).stop();
    await cluster.broker(2).start();

    const scrubbed = await waiting;
    expect(scrubbed).toMatchObject({ code: 10 });
    for (const id of IDS) {
      expect(scrubbed.stdout).toContain(`broker ${id} has not repaired offset 3 of ledger/0`);
      expect(await metricsOf(cluster, id)).toMatch(/^stratalog_damaged_ranges 1$/m);
    }
    const [restarted, other] = [await scrubOf(client, 2), await scrubOf(client, 1)];
    expect(restarted?.passCount).toBe(1);
    expect(restarted?.lastPass?.verifiedBytes).toBeLessThan(
      1.1 * (other?.lastPass?.verifiedBytes ?? 0),
    );
  },
);

it("a scrub names a range without a good copy, and health exits with 11 without waiting for it", async () => {
  await using cluster = await ProcessCluster.start({ brokers: 1 });
  {
    await using client = connect({
      brokers: cluster.addresses,
      requestTimeoutMs: DEADLINES.requestMs,
    });
    await client.admin().createTopic({ name: TOPIC, config: { "segment.bytes": "1048576" } });
    for (let at = 0; at < 30; at++) {
      await client.producer().send({ topic: TOPIC, value: `entry ${at};`.padEnd(100_000) });
    }
  }
  await cluster.broker(1).stop();
  await flipStoredBit(cluster.broker(1).plan.directory, "entry 7;");
  await cluster.startAll();
  await run(cluster, "health", "--wait", WAIT_SECONDS);
  expect(await run(cluster, "scrub", "--wait")).toMatchObject({
    code: 10,
    stdout: expect.stringContaining("broker 1 has not repaired offset 7 of ledger/0"),
  });
  expect(await metricsOf(cluster, 1)).toMatch(/^stratalog_damaged_ranges 1$/m);
  expect(await run(cluster, "scrub", "9")).toMatchObject({ code: 3 });

  const danger =
    "ledger/0: offset 7 is damaged on broker 1: there is no other replica and no archive";
  const health = await run(cluster, "health", "--wait", "3600");
  expect(health).toMatchObject({ code: 11, stdout: `danger: ${danger}\n` });
  expect(health.stderr).not.toContain(danger);
  expect(JSON.parse((await run(cluster, "health", "--json")).stdout)).toMatchObject({
    isHealthy: false,
    problems: [],
    dangers: [danger],
  });
});
