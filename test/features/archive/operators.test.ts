// What an operator sees of the archive. The tests of one cluster run in order.
import { once } from "node:events";
import { randomBytes } from "node:crypto";
import { mkdtemp, readdir, rename, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLogger } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import type { Stratalog } from "@stratalog/client";
import { describeConfigsApi, listOffsetsApi } from "@stratalog/kafka-protocol";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { WireClient } from "../../../packages/server/gateways/src/testing/wire-client.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

const SOON = { timeout: DEADLINES.waitMs, interval: 100 };
const UNHEALTHY = 10;

let directory: string;
beforeAll(async () => void (directory = await mkdtemp(join(tmpdir(), "stratalog-operators-"))));
afterAll(() => rm(directory, { recursive: true }));

const strataAt = ({ addresses }: TestCluster, line: string) =>
  runStrata(line, { STRATALOG_BROKERS: addresses.join(), XDG_CONFIG_HOME: directory });

describe("a topic of two objects", () => {
  let cluster: TestCluster;
  let log: Stratalog;
  const strata = (line: string) => strataAt(cluster, line);
  const archived = async () => (await log.admin().describeTopicArchive("orders"))[0];

  beforeAll(async () => {
    cluster = await startTestCluster({ archive: join(directory, "store") });
    log = cluster.connect();
    const settings = "-c remote.upload.interval.ms=1000 -c local.retention.bytes=0";
    await strata(`topic create orders -p 1 --archive ${settings} -c segment.bytes=16384`);
    const producer = log.producer();
    for (const end of [2n, 4n]) {
      for (let count = 0; count < 2; count++) {
        await producer.send({ topic: "orders", value: randomBytes(20_000) });
      }
      await vi.waitUntil(async () => (await archived())?.endOffset === end, SOON);
    }
    await vi.waitUntil(async () => ((await archived())?.localStartOffset ?? 0n) > 1n, SOON);
  });
  afterAll(async () => {
    await log.close();
    await cluster.stop();
  });

  it("shows its local and archived bytes, and may have holes", async () => {
    const { code, stdout } = await strata("archive status");
    expect([code, stdout]).toEqual([0, expect.stringMatching(/orders +1 .* 7\d\.\d KiB +- +ok/)]);
    const { archive } = JSON.parse((await strata("topic describe orders --json")).stdout);
    expect(archive[0].localBytes).toBeLessThan(archive[0].archivedBytes);
    expect(await log.admin().describeEnds("orders")).toMatchObject([{ hasAborted: true }]);
  });

  it("calls the archive healthy right after another topic was created", async () => {
    await log.admin().createTopic({ name: "new", config: { "remote.storage.enable": "true" } });
    const { code, stdout } = await strata("archive status new");
    await log.admin().deleteTopic("new");
    expect([code, stdout]).toEqual([0, expect.not.stringContaining("not counted")]);
  });

  it("tells Kafka's clients its borders, and the default size of segments", async () => {
    using wire = await WireClient.connect(Number(cluster.kafkaAddresses[0]?.split(":")[1]));
    const offsetAt = async (timestamp: number, version: number) => {
      const topics = [{ name: "orders", partitions: [{ partitionIndex: 0, timestamp }] }];
      const request = { replicaId: -1, isolationLevel: 0, topics };
      return (await wire.call(listOffsetsApi, version, request)).topics[0]?.partitions[0]?.offset;
    };
    expect(await offsetAt(-4, 8)).toBeGreaterThan(1);
    expect([await offsetAt(-2, 9), await offsetAt(-5, 9), await offsetAt(-5, 8)]).toEqual([
      0, 3, -1,
    ]);
    const { config } = await log
      .admin()
      .createTopic({ name: "other", partitions: 1, tieredStorage: true });
    const size = { name: "segment.bytes", value: String(64 * 2 ** 20) };
    expect(config).toContainEqual({ ...size, source: "default" });
    const resources = [{ resourceType: 2, resourceName: "other", configurationKeys: [size.name] }];
    const request = { resources, includeSynonyms: false };
    expect((await wire.call(describeConfigsApi, 1, request)).results[0]?.configs).toMatchObject([
      size,
    ]);
    expect((await strata("topic delete other --now --yes")).stderr).toContain("for 7 days");
  });

  it("says what turning the archive off deletes", async () => {
    const { stderr } = await strata("topic alter orders --reset remote.storage.enable --dry-run");
    expect(stderr).toMatch(/deletes the 4 archived offsets[^]*nothing was changed/);
  });

  it("is not checked, and blames no object, while the directory is away", async () => {
    await rename(join(directory, "store"), join(directory, "away"));
    const { code, stdout } = await strata("archive verify orders");
    await rename(join(directory, "away"), join(directory, "store"));
    expect([code, stdout]).toEqual([4, expect.stringContaining("orders/0 is not checked")]);
    expect((await strata("archive verify --deep")).code).toBe(0);
  });

  it("names a missing object to readers and operators, with a way past it that works", async () => {
    const names = await readdir(join(directory, "store"), { recursive: true });
    await rm(join(directory, "store", names.find((name) => /\/0{13}[12]-0{14}-/.test(name))!));
    const said: string[] = [];
    const warn = (_fields: object, message: string) => void said.push(message);
    await using reader = cluster.connect({ logger: { ...silentLogger, warn } });
    const reading = reader.consumer({
      assign: [{ topic: "orders", partition: 0, offset: 0 }],
      autoOffsetReset: "earliest",
    });
    const records = reading[Symbol.asyncIterator]();
    const first = records.next();
    await expect
      .poll(() => said.join(), SOON)
      .toContain("waiting: offset 0 of orders/0 cannot be read");
    expect(await strata("cluster health")).toMatchObject({
      code: UNHEALTHY,
      stdout: expect.stringContaining("strata archive verify orders"),
    });
    const { code, stdout } = await strata("archive verify");
    expect([code, stdout]).toEqual([UNHEALTHY, expect.stringContaining("missing: offsets 0 to")]);
    expect((await strata(/strata (topic delete-records .*)/.exec(stdout)![1]!)).code).toBe(0);
    expect((await first).value.offset).toBeGreaterThan(0n);
    await records.return();
    expect((await strata("archive verify --deep")).code).toBe(0);
    expect((await strata("cluster health --wait 300")).stdout).toBe("healthy\n");
  });

  it("does not read as if it had never been archived, once retention has emptied it", async () => {
    await strata("topic alter orders --set retention.ms=1 --yes");
    await expect
      .poll(async () => (await strata("archive verify orders")).stdout, SOON)
      .toBe("orders: 0 objects, 0 B, the archive has no records of it\n");
  });
});

it("wrong keys are named, and not shown, although the store repeats them", async () => {
  const [id, secret] = ["KNOWNKEYID7Q", "known-secret-7q"];
  const server = createServer((request, response) => {
    const detail = `<Message>${request.headers.authorization} ${secret}</Message>`;
    request.resume();
    response.writeHead(403).end(`<Error><Code>InvalidAccessKeyId</Code>${detail}</Error>`);
  }).listen(0, "127.0.0.1");
  try {
    await once(server, "listening");
    const keys = join(directory, "keys");
    await writeFile(keys, `AWS_ACCESS_KEY_ID=${id}\nAWS_SECRET_ACCESS_KEY=${secret}\n`);
    await using cluster = await startTestCluster({
      settings: {
        "remote.storage.url": "s3://bucket/prefix",
        "remote.storage.endpoint": `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
        "remote.storage.keys.file": keys,
      },
    });
    const health = async () => (await strataAt(cluster, "cluster health")).stdout;
    await expect.poll(health, SOON).toMatch(/the archive fails on broker \d: .*InvalidAccessKeyId/);
    await strataAt(cluster, "topic create orders --archive");
    for (const line of [
      "cluster health",
      "archive status",
      "archive verify",
      "topic describe orders",
    ]) {
      const { stdout, stderr } = await strataAt(cluster, `${line} --json`);
      expect(stdout).toContain("{");
      expect(stdout + stderr).not.toMatch(new RegExp(`${id}|${secret}`));
    }
  } finally {
    server.close();
  }
});
