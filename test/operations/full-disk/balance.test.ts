import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import { connect } from "@stratalog/client";
import { expect, it, onTestFinished } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { SmallDisk, whyNoSmallDisk } from "../../kit/faults/small-disk.ts";
import {
  AcknowledgedLoad,
  doubled,
  missing,
  replayAll,
} from "../../kit/loads/acknowledged-load.ts";
import { runsLong } from "../../kit/long-tests.ts";
import { canRun } from "../../kit/skips.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { eventually } from "../../kit/waits/eventually.ts";

const MIB = 1024 * 1024;
const DISK_MIB = 128;
const RECORD_BYTES = MIB / 4;
const TOPIC = "orders";
const AUTOMATIC = "auto.replica.rebalance.enable";

const reason = whyNoSmallDisk();
const runs = canRun({
  need: "root",
  isMet: reason === undefined,
  name: "balancing by size",
  reason: reason ?? "",
});
const canBeSlow = runsLong("balancing five disks under load", "it writes 270 MiB");

it.runIf(runs && canBeSlow)(
  "balancing relieves the fullest of five disks under load, loses nothing, and stops",
  async () => {
    const cluster = await ProcessCluster.create({
      brokers: 3,
      settings: {
        "wal.file.bytes": MIB,
        "segment.bytes": MIB,
        "disk.reserve.bytes": 4 * MIB,
        "leader.rebalance.delay.ms": 3_000,
        [AUTOMATIC]: "false",
      },
    });
    const disks: SmallDisk[] = [];
    onTestFinished(async () => {
      await Promise.all(cluster.brokers.map((broker) => broker.kill()));
      for (const disk of disks) disk[Symbol.dispose]();
      await cluster[Symbol.asyncDispose]();
    });
    for (const id of [4, 5]) await cluster.add(id, cluster.broker(1).plan.seeds);
    for (const { plan } of cluster.brokers)
      disks.push(new SmallDisk(join(plan.directory, "data"), DISK_MIB));
    await cluster.startAll();
    await using client = connect({
      brokers: cluster.addresses,
      requestTimeoutMs: DEADLINES.requestMs,
    });
    const admin = client.admin();
    const env = { STRATALOG_BROKERS: cluster.addresses.join(",") };
    const placement = async (topic = TOPIC) =>
      (await admin.describeTopic(topic)).partitions.map(({ replicas }) => replicas);
    const fullestPercent = async () =>
      Math.max(...(await admin.describeRepairs()).brokers.map((each) => each.diskUsePercent ?? 0));

    // The counts are even, but only the partitions with a replica on broker 1 have data.
    await admin.createTopic({ name: TOPIC, partitions: 15, replicationFactor: 3 });
    const large = (await placement()).flatMap((ids, partition) =>
      ids.includes(1) ? partition : [],
    );
    const producer = client.producer();
    const stored = [];
    while (stored.length * RECORD_BYTES < 0.72 * DISK_MIB * MIB) {
      const sends = large.map(async (partition) => {
        const value = randomBytes(0.75 * RECORD_BYTES).toString("base64");
        const { offset } = await producer.send({ topic: TOPIC, partition, value });
        return { partition, offset, value };
      });
      stored.push(...(await Promise.all(sends)));
    }
    await eventually("a disk that is filling up", async () => (await fullestPercent()) > 72);
    const dryRun = await runStrata("cluster rebalance --dry-run", env);
    expect(dryRun.stdout).toMatch(/orders\/\d+ +balance +1 +\d +[\d.]+ MiB[^]*\n *1 +[78]\d% /);
    await eventually("a new topic that avoids broker 1", async () => {
      await admin.createTopic({ name: "new", partitions: 5, replicationFactor: 1 });
      const brokers = (await placement("new")).flat();
      await admin.deleteTopic("new", { now: true });
      return !brokers.includes(1);
    });

    await Promise.all(cluster.brokers.map((broker) => broker.stop()));
    for (const { plan } of cluster.brokers) Object.assign(plan.settings, { [AUTOMATIC]: "true" });
    await cluster.startAll();
    const load = new AcknowledgedLoad(client, TOPIC);
    const isRelieved = async () => {
      const now = await placement();
      const hasMoved = large.some((partition) => !now[partition]!.includes(1));
      return hasMoved && disks[0]!.freeBytes > (DISK_MIB * MIB) / 4;
    };
    await eventually("free space on broker 1", isRelieved);
    await load.more(500);
    await load.stop();

    // Each description makes the controller plan again, while the brokers keep measuring.
    let stillCount = 0;
    const hasStopped = async () => {
      const { repairs } = await admin.describeRepairs();
      stillCount = repairs.length === 0 && (await fullestPercent()) <= 70 ? stillCount + 1 : 0;
      return stillCount === 15;
    };
    await eventually("15 plans in a row without a move", hasStopped, { pollMs: 500 });

    expect(await runStrata("cluster rebalance", env)).toMatchObject({ code: 0 });
    await eventually("even disks", async () => (await fullestPercent()) < 60);
    const records = await replayAll(client, TOPIC);
    expect(missing([...stored, ...load.acknowledged], records).length).toBe(0);
    expect(doubled(records).length).toBe(0);
  },
);

it.runIf(runs)("balancing goes by what compressed replicas take on the disk", async () => {
  const cluster = await ProcessCluster.create({
    brokers: 2,
    settings: {
      "wal.file.bytes": MIB,
      "wal.checkpoint.interval.ms": 100,
      "segment.bytes": MIB,
      "disk.reserve.bytes": MIB,
      "log.cleaner.backoff.ms": 50,
      [AUTOMATIC]: "false",
    },
  });
  const disks = cluster.brokers.map(({ plan }) => new SmallDisk(join(plan.directory, "data"), 64));
  onTestFinished(async () => {
    await Promise.all(cluster.brokers.map((broker) => broker.kill()));
    for (const disk of disks) disk[Symbol.dispose]();
    await cluster[Symbol.asyncDispose]();
  });
  await cluster.startAll();
  await using client = connect({
    brokers: cluster.addresses,
    requestTimeoutMs: DEADLINES.requestMs,
  });
  const admin = client.admin();
  const topic = { name: TOPIC, partitions: 8, replicationFactor: 1, compressionDelayMs: 0 };
  // Broker 1 gets twice the plain bytes of broker 2, but only its records shrink.
  for (const { partition, replicas } of (await admin.createTopic(topic)).partitions) {
    const shrinks = replicas[0] === 1;
    for (let sent = 0; sent < (shrinks ? 32 : 16); sent++) {
      const value = shrinks ? new Uint8Array(RECORD_BYTES) : randomBytes(RECORD_BYTES);
      await client.producer().send({ topic: TOPIC, partition, value });
    }
  }
  await eventually("the end of compression", async () => {
    return (await admin.describeTopicSizes()).topics[0]!.storedBytes < 22 * MIB;
  });
  // A disk takes replicas by its peak use, which a restart forgets.
  await Promise.all(cluster.brokers.map((broker) => broker.stop()));
  await cluster.startAll();
  await eventually("the controller sees that broker 1 has the emptier disk", async () => {
    const [first, second] = (await admin.describeRepairs()).brokers;
    return first!.replicaBytes < 6 * MIB && first!.diskUsePercent! < second!.diskUsePercent! / 2;
  });
  const env = { STRATALOG_BROKERS: cluster.addresses.join(",") };
  const { stdout } = await runStrata("cluster rebalance --dry-run", env);
  expect(stdout).toMatch(/orders\/\d +balance +2 +1 +4.0 MiB/);

  expect(await runStrata("cluster rebalance", env)).toMatchObject({ code: 0 });
  await eventually("a replica has moved to broker 1", async () => {
    const { partitions } = await admin.describeTopic(TOPIC);
    return partitions.filter(({ replicas }) => replicas.join() === "1").length > 4;
  });
  const ends = await admin.listOffsets({ topic: TOPIC, at: "latest" });
  expect(ends.reduce((sum, { offset }) => sum + Number(offset), 0)).toBe(4 * 32 + 4 * 16);
});
