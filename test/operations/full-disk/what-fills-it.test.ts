// What the commands and the metrics tell an operator about three brokers on small disks.
import { randomBytes } from "node:crypto";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import { connect, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { SmallDisk, whyNoSmallDisk } from "../../kit/faults/small-disk.ts";
import { canRun } from "../../kit/skips.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

const MIB = 1024 * 1024;
const RESERVE_BYTES = 24 * MIB;
const WAIT = { interval: 500 };

const reason = whyNoSmallDisk();
const runs = canRun({
  need: "root",
  isMet: reason === undefined,
  name: "what fills a disk",
  reason: reason ?? "",
});

describe.runIf(runs)("an operator", () => {
  let cluster: ProcessCluster;
  let disks: SmallDisk[] = [];
  let log: Stratalog;
  const strata = (line: string) => runStrata(`${line} --brokers ${cluster.addresses.join()}`, {});
  const health = async () => JSON.parse((await strata("cluster health --json")).stdout);

  beforeAll(async () => {
    const settings = { "wal.file.bytes": MIB, "disk.reserve.bytes": RESERVE_BYTES };
    cluster = await ProcessCluster.create({ brokers: 3, settings });
    disks = cluster.brokers.map(({ plan }) => new SmallDisk(join(plan.directory, "data"), 96));
    await cluster.startAll();
    log = connect({ brokers: cluster.addresses, requestTimeoutMs: DEADLINES.requestMs });
    await log.admin().createTopic({ name: "clicks", partitions: 2, replicationFactor: 3 });
    await log.admin().createTopic({ name: "audit", partitions: 3, replicationFactor: 1 });
    await using producer = log.producer({ compression: "none" });
    // A broker whose disk is low compresses what it can, which would change the sizes.
    const value = randomBytes(MIB / 2);
    for (let sent = 0; sent < 8; sent++)
      await producer.send({ topic: "clicks", partition: sent % 2, value });
    for (const partition of [0, 1, 2]) await producer.send({ topic: "audit", partition, value });
  });

  afterAll(async () => {
    await log?.close();
    await Promise.all(cluster.brokers.map((broker) => broker.kill()));
    for (const disk of disks) disk[Symbol.dispose]();
    await cluster[Symbol.asyncDispose]();
  });

  it("sees the size of one copy and of all replicas, after the earlier columns", async () => {
    await expect
      .poll(async () => (await strata("topic list --sizes")).stdout.trimEnd().split("\n"), WAIT)
      .toEqual([
        "TOPIC   PARTITIONS  REPLICAS  SIZE OF ONE COPY  SIZE OF ALL REPLICAS  ON ALL DISKS  TO COMPRESS",
        "audit            3         1  1.5 MiB           1.5 MiB               1.5 MiB       0 B",
        expect.stringMatching(/^clicks +2 +3 +4.0 MiB +12.0 MiB +12.0 MiB +\d/),
      ]);
    const json = await strata("topic list --prefix cl --json");
    expect(json.stderr).not.toContain("warning");
    expect(JSON.parse(json.stdout)).toMatchObject([{ name: "clicks", isSizeComplete: true }]);
  });

  it("sees in a broker's metrics what each topic takes there", async () => {
    const { body } = await cluster.broker(2).get("/metrics");
    const mibOf = (topic: string) =>
      Number(
        new RegExp(`^stratalog_topic_size_bytes{topic="${topic}"} (.*)`, "m").exec(body)?.[1],
      ) / MIB;
    expect(mibOf("clicks")).toBeCloseTo(4, 1);
    expect(mibOf("audit")).toBeCloseTo(0.5, 1);
  });

  it("learns why a broker without free inodes opens no replicas", async () => {
    disks[2].limitFreeInodes(0);
    await log.admin().createTopic({ name: "late", partitions: 3, replicationFactor: 3 });
    const warning = /^broker 3 cannot open or remove 3 replicas: .*ENOSPC.*free inodes$/;
    await expect
      .poll(async () => (await health()).warnings, WAIT)
      .toContainEqual(expect.stringMatching(warning));
    const listed = await strata("topic list --sizes --prefix late");
    expect(listed.stdout).toContain("at least");
    expect(listed.stderr).toContain("some replicas are not open");
    expect(await readFile(cluster.broker(3).logPath, "utf8")).toContain("could not be opened");

    disks[2].limitFreeInodes(10_000);
    await expect.poll(health, WAIT).toMatchObject({ isHealthy: true });
    expect(JSON.stringify(await health())).not.toContain("cannot open");
  });

  it("is told the largest topics on a full disk", async () => {
    disks[0].take("other program", disks[0].freeBytes - RESERVE_BYTES / 2);
    await expect
      .poll(async () => (await health()).problems, WAIT)
      .toContain("the disk of broker 1 is full");
    await expect
      .poll(async () => (await strata("cluster health")).stderr, WAIT)
      .toMatch(
        /^warning: the largest topics on the disk of broker 1: clicks \(4.0 MiB\), audit \(512.\d KiB\)/m,
      );
    disks[0].remove("other program");
  });

  it("is told that the sizes are incomplete while a broker is down", async () => {
    await cluster.broker(2).kill();
    const { code, stdout, stderr } = await strata("topic list --sizes");
    expect(code).toBe(0);
    expect(stdout).toMatch(/^audit +3 +1 +at least 1.0 MiB +at least 1.0 MiB /m);
    expect(stdout).toMatch(/^clicks +2 +3 +at least 4.0 MiB +at least 8.0 MiB /m);
    expect(stderr).toContain("warning: the sizes leave out broker 2: ");
  });
});
