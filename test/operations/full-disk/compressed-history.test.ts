// Disks that hold a history only in compressed form, with the default delay of compression. The
// reserve and the write-ahead log have a sixty-fourth of their usual sizes.
import { createHash, randomBytes } from "node:crypto";
import { join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import { connect, type Stratalog } from "@stratalog/client";
import { describe, expect, it, onTestFinished } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { SmallDisk, whyNoSmallDisk } from "../../kit/faults/small-disk.ts";
import { canRun } from "../../kit/skips.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

const MIB = 1024 * 1024;
const DISK_MIB = 24;
const RESERVE_BYTES = 4 * MIB;
const SETTINGS = {
  "disk.reserve.bytes": RESERVE_BYTES,
  "wal.file.bytes": MIB,
  "wal.checkpoint.interval.ms": 30_000,
};
const WAIT = { interval: 250 };

/** A quarter of a MiB of orders. They shrink to about a fifth, as the events in the manual do. */
const RECORDS = Array.from({ length: 16 }, (_, record) => {
  const orders = Array.from({ length: 128 }, (__, order) => {
    const id = createHash("md5").update(`${record} ${order}`).digest("hex");
    return JSON.stringify({ id, type: "OrderPlaced", cents: 7 * order }).padEnd(128);
  });
  return { value: orders.join("") };
});

const reason = whyNoSmallDisk();
const runs = canRun({
  need: "root",
  isMet: reason === undefined,
  name: "compression on small disks",
  reason: reason ?? "",
});

async function start() {
  const cluster = await ProcessCluster.create({ brokers: 1, settings: SETTINGS });
  const disks = cluster.brokers.map(
    ({ plan }) => new SmallDisk(join(plan.directory, "data"), DISK_MIB),
  );
  const log = connect({ brokers: cluster.addresses, requestTimeoutMs: DEADLINES.requestMs });
  onTestFinished(async () => {
    await log.close();
    await Promise.all(cluster.brokers.map((broker) => broker.kill()));
    for (const disk of disks) disk[Symbol.dispose]();
    await cluster[Symbol.asyncDispose]();
  });
  await cluster.startAll();
  return { cluster, disks, log };
}

async function write(log: Stratalog, mib: number, partitions = 1): Promise<void> {
  await using producer = log.producer();
  for (let sent = 0; sent < mib; sent++) {
    const records = [0, 1, 2, 3].flatMap((quarter) =>
      RECORDS.map((record) => ({ ...record, partition: (4 * sent + quarter) % partitions })),
    );
    await producer.sendBatch({ topic: "orders", records });
  }
}

async function sizeOn(log: Stratalog, brokerId: number) {
  const { topics } = await log.admin().describeTopicSizes();
  return topics[0].brokers.find((each) => each.brokerId === brokerId);
}

async function healthOf({ addresses }: ProcessCluster): Promise<string> {
  const { stdout, stderr } = await runStrata(`cluster health --brokers ${addresses.join()}`, {});
  return stdout + stderr;
}

describe.runIf(runs)("disks for the compressed history", () => {
  it("take a burst that is larger than the disk, also in many small partitions", async () => {
    const { log } = await start();
    await log.admin().createTopic({ name: "orders", partitions: 100 });
    await write(log, DISK_MIB + 4, 100);
    expect((await sizeOn(log, 1))?.sizeBytes).toBeGreaterThan((DISK_MIB + 4) * MIB);
  });

  it("take writes again after a start below the reserve, unless the topic stays plain", async () => {
    const { cluster, disks, log } = await start();
    await log.admin().createTopic({ name: "orders", partitions: 3, compressionDelayMs: -1 });
    await write(log, 12, 3);
    await cluster.broker(1).stop();
    disks[0].take("other program", disks[0].freeBytes - (7 / 8) * RESERVE_BYTES);
    await cluster.broker(1).start();
    await expect.poll(() => healthOf(cluster), WAIT).toContain("is full");
    const { sizeBytes, storedBytes } = await sizeOn(log, 1);
    expect(storedBytes).toBe(sizeBytes);

    await log.admin().alterConfig("orders", { reset: ["segment.compression.delay.ms"] });
    await write(log, 6, 3);
  });

  it("are reported as full, instead of making producers wait, when nothing shrinks", async () => {
    const { cluster, disks, log } = await start();
    await log.admin().createTopic({ name: "noise", partitions: 1 });
    disks[0].take("other program", disks[0].freeBytes - 3 * RESERVE_BYTES);
    const [producer, value] = [log.producer(), randomBytes(MIB / 4)];
    const sends = Array.from({ length: 48 }, () => producer.send({ topic: "noise", value }));
    await expect.poll(() => healthOf(cluster), WAIT).toContain("is full");
    disks[0].remove("other program");
    await Promise.all(sends);
  });

  it("say that they wait for compression when another program has taken its room", async () => {
    const { cluster, disks, log } = await start();
    await log.admin().createTopic({ name: "orders", partitions: 1 });
    await write(log, 4);
    await expect
      .poll(async () => (await sizeOn(log, 1))?.compressionBacklogBytes, WAIT)
      .toBeGreaterThan(0);
    // The broker must not see the disk while it is low but still has room.
    cluster.broker(1).signal("SIGSTOP");
    disks[0].take("other program", disks[0].freeBytes - RESERVE_BYTES / 16);
    cluster.broker(1).signal("SIGCONT");
    await expect
      .poll(() => healthOf(cluster), WAIT)
      .toMatch(/MiB in topics wait for compression, which has paused; the disk has no room/);

    disks[0].remove("other program");
    await write(log, 1);
  });
});
