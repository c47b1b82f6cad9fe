// What the commands and the metrics say about a topic before and after its compression.
import { randomBytes } from "node:crypto";
import { closeSync, openSync, readdirSync, readFileSync, statSync, writeSync } from "node:fs";
import { join } from "node:path";
import { DEADLINES } from "@stratalog/base/testing";
import { connect, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, expect, it } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

const WAIT = { interval: 100 };
const SETTINGS = { "log.cleaner.backoff.ms": 50, "wal.checkpoint.interval.ms": 100 };

let cluster: ProcessCluster;
let log: Stratalog;

const strata = async (line: string, { addresses } = cluster) =>
  (await runStrata(`${line} --brokers ${addresses.join()}`, {})).stdout;
const listed = async (topic: string) =>
  JSON.parse(await strata(`topic list --prefix ${topic} --json`))[0];
const compressionOf = async (topic: string, target = cluster) =>
  /^compression: (.*)/m.exec(await strata(`topic describe ${topic}`, target))?.[1];

/** Fills three segments and begins a fourth. */
async function fill(
  topic: string,
  valueOf: () => Uint8Array,
  compressionDelayMs?: number,
  client = log,
) {
  const config = { "segment.bytes": "65536" };
  await client.admin().createTopic({ name: topic, partitions: 1, config, compressionDelayMs });
  for (let sent = 0; sent < 20; sent++) await client.producer().send({ topic, value: valueOf() });
}

beforeAll(async () => {
  cluster = await ProcessCluster.start({ brokers: 1, settings: SETTINGS });
  log = connect({ brokers: cluster.addresses, requestTimeoutMs: DEADLINES.requestMs });
});

afterAll(async () => {
  await log.close();
  await cluster[Symbol.asyncDispose]();
});

it("a topic shows what waits, and afterwards the same plain size in less space", async () => {
  await fill("events", () => new Uint8Array(10_000));
  await expect.poll(() => compressionOf("events"), WAIT).toMatch(/^on, with 1\d\d.\d KiB still to/);
  const before = await listed("events");
  expect(before.storedBytes).toBe(before.sizeBytes);

  await strata("topic alter events --set segment.compression.delay.ms=0");
  await expect.poll(() => compressionOf("events"), WAIT).toBe("on, and nothing waits");
  const after = await listed("events");
  // The newest records count with a segment's header once they have left the write-ahead log.
  expect(after.sizeBytes / before.sizeBytes).toBeCloseTo(1, 2);
  expect(after.storedBytes).toBeLessThan(after.sizeBytes / 5);
  expect(JSON.parse(await strata("topic describe events --json"))).toMatchObject({
    storedBytes: after.storedBytes,
    compressionBacklogBytes: 0,
  });
  const { body } = await cluster.broker(1).get("/metrics");
  expect(body).toContain(`stratalog_topic_size_bytes{topic="events"} ${after.sizeBytes}\n`);
  expect(body).toContain(`stratalog_topic_stored_bytes{topic="events"} ${after.storedBytes}\n`);
});

it("the list has sizes on a terminal, and the three columns of earlier releases in a pipe", async () => {
  await log.admin().createTopic({ name: "piped" });
  const list = (flags = "") => strata(`topic list --prefix piped${flags}`);
  const { isTTY } = process.stdout;
  try {
    process.stdout.isTTY = false;
    const piped = await list();
    expect(piped).toBe("TOPIC  PARTITIONS  REPLICAS\npiped           1         1\n");
    expect(await list(" --sizes")).toContain("ON ALL DISKS");
    process.stdout.isTTY = true;
    expect(await list()).toContain("ON ALL DISKS");
    expect(await list(" --no-sizes")).toBe(piped);
  } finally {
    process.stdout.isTTY = isTTY;
  }
});

it("a topic says why it stays plain", async () => {
  await fill("noise", () => randomBytes(10_000), 0);
  await expect.poll(() => compressionOf("noise"), WAIT).toContain("that would shrink by a third");
  await strata("topic alter noise --set retention.ms=1h --yes");
  expect(await compressionOf("noise")).toBe("off, because retention.ms is below one day");
});

it("a topic says where and why its compression has paused", async () => {
  await using own = await ProcessCluster.start({ brokers: 1, settings: SETTINGS });
  await using client = connect({ brokers: own.addresses, requestTimeoutMs: DEADLINES.requestMs });
  await fill("damaged", () => Buffer.alloc(10_000, "x"), -1, client);
  const directory = join(own.broker(1).plan.directory, "data");
  const closedFile = () =>
    readdirSync(directory, { recursive: true, encoding: "utf8" })
      .map((path) => join(directory, path))
      .find((path) => path.endsWith("0001.seg") && readFileSync(path).includes("x".repeat(10_000)));
  await expect.poll(closedFile, WAIT).toBeDefined();
  const file = openSync(closedFile(), "r+");
  writeSync(file, "y", 5_000);
  closeSync(file);
  await client.admin().alterConfig("damaged", { set: { "segment.compression.delay.ms": "0" } });
  await expect
    .poll(() => compressionOf("damaged", own), WAIT)
    .toMatch(/^paused on broker 1, with .* still to compress; on broker 1, a segment is damaged$/);
});

it("strata log shows the sizes of the files", async () => {
  await cluster.broker(1).stop();
  const directory = join(cluster.broker(1).plan.directory, "data");
  const fileBytes = readdirSync(directory, { recursive: true, encoding: "utf8" })
    .filter((path) => path.endsWith(".seg"))
    .reduce((sum, path) => sum + statSync(join(directory, path)).size, 0);
  const verified = JSON.parse((await runStrata(`log verify ${directory} --json`, {})).stdout);
  expect(verified.storedBytes).toBe(fileBytes);
  expect(verified.bytes).toBeGreaterThan(fileBytes + 150_000);
  expect((await runStrata(`log inspect ${directory}`, {})).stdout).toMatch(
    / events-0 .* 6\d{4} +\d{3,4}$/m,
  );
});
