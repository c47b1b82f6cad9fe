// States after a restore whose states, offsets and inputs were backed up at different moments.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { silentLogger } from "@stratalog/base";
import { loadBrokerConfig, nodeEnvironment, startBroker } from "@stratalog/broker";
import { connect, type Stratalog } from "@stratalog/client";
import { startTestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { COMMAND_POLL_MS, eventually } from "../../kit/waits/eventually.ts";
import { followAdvice, Totals } from "./totals.ts";

const NAMES = ["whole", "old-states", "old-offsets", "short-input"];
let folder: string;
let url: string;
let clusterId: string;

async function strata(line: string): Promise<string> {
  const { code, stdout, stderr } = await runStrata(line, {});
  expect(code, stderr).toBe(0);
  return stdout + stderr;
}

const restoreCluster = (flags = "") =>
  strata(`cluster restore --from ${url} ${join(folder, "data")} --keep-newest *${flags}`);

/** Each transform handles 1, then 2, and then a 0. A topic whose uploads pause ends after the 1. */
async function fill(log: Stratalog): Promise<void> {
  const admin = log.admin();
  const archived = async (topic: string) => (await admin.describeTopicArchive(topic))[0];
  const upload = async (topic: string): Promise<void> => {
    await admin.alterConfig(topic, { set: { "remote.upload.interval.ms": "1000" } });
    await eventually(
      `the upload of ${topic}`,
      async () => (await archived(topic))?.pendingBytes === 0,
    );
  };
  const paused = { "old-states": "old-states-states", "short-input": "short-input" };
  const each = async (name: string): Promise<void> => {
    const totals = await new Totals(log, name).create();
    await totals.send([1]);
    await totals.run();
    const { offsets } = await admin.describeGroup(name);
    if (name in paused) {
      await upload(paused[name]);
      await admin.alterConfig(paused[name], { set: { "remote.log.copy.disable": "true" } });
      await eventually("the pause", async () => (await archived(paused[name]))?.isPaused === true);
    }
    for (const value of [2, 0]) {
      await totals.send([value]);
      await totals.run();
    }
    if (name === "old-offsets") await admin.commitOffsets(name, offsets);
    // The plan mentions only the groups that have something to read.
    await totals.send([4]);
    const topics = [name, totals.states, `${name}-results`];
    await Promise.all(topics.filter((topic) => topic !== paused[name]).map(upload));
  };
  await Promise.all(NAMES.map(each));
  // This group commits last, so a backup that has it has all the others.
  await admin.commitOffsets("last", [{ topic: "whole", partition: 0, offset: 1n }]);
  const hasLast = async () =>
    (await restoreCluster().catch(String)).includes("group last: 3 records");
  await eventually("the backup of the groups", hasLast, { pollMs: COMMAND_POLL_MS });
}

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "stratalog-states-restore-"));
  url = pathToFileURL(join(folder, "archive")).href;
  const settings = { "groups.topic.num.partitions": 1 };
  await using cluster = await startTestCluster({ archive: join(folder, "archive"), settings });
  await using log = cluster.connect({ logger: silentLogger });
  ({ clusterId } = await log.admin().describeCluster());
  await fill(log);
});

afterAll(() => rm(folder, { recursive: true, force: true }));

/** Restores each topic by itself into another cluster, where it gets a new id. */
async function withRestoredTopics() {
  const cluster = await startTestCluster();
  const [address] = cluster.addresses;
  const source = `--at -0s --from ${url} --cluster-id ${clusterId} --brokers ${address}`;
  for (const topic of NAMES.flatMap((name) => [name, `${name}-states`, `${name}-results`]))
    await strata(`topic restore ${topic} ${source} --execute`);
  return { address, stop: () => cluster.stop() };
}

async function withRestoredCluster() {
  await restoreCluster(" --execute");
  const ports = ["client", "peer", "kafka", "http"].map((name) => `listeners.${name}.port=0`);
  const small = ["wal.file.bytes=1048576", "disk.reserve.bytes=0"];
  const own = ["node.id=1", `data.dir=${join(folder, "data")}`, `remote.storage.url=${url}`];
  const config = loadBrokerConfig({ flags: [...own, ...ports, ...small] });
  const onFatal = (reason: string, cause: unknown) => {
    throw new Error(reason, { cause });
  };
  const environment = nodeEnvironment(config, { logger: silentLogger, onFatal });
  const broker = await startBroker(environment, config);
  await broker.ready;
  return { address: `127.0.0.1:${broker.ports.client}`, stop: () => broker.stop() };
}

describe.each([
  ["its topics", withRestoredTopics],
  ["the cluster", withRestoredCluster],
])("after a restore of %s", (_what, restore) => {
  let restored: Awaited<ReturnType<typeof restore>>;
  let log: Stratalog;

  beforeAll(async () => {
    restored = await restore();
    log = connect({ brokers: [restored.address], logger: silentLogger });
  });

  afterAll(async () => {
    await log?.close();
    await restored?.stop();
  });

  it("complete states go on, although the last record has changed none", async () => {
    const totals = new Totals(log, "whole");
    await totals.run();
    expect(await totals.results()).toEqual([1, 3, 3, 7]);
  });

  it.each([
    ["old-states", "restored from an older backup", 1, 1 + 2 + 4 + 8 + 16 + 32],
    ["old-offsets", "that of an older backup", 2, 1 + 2 + 4 + 8 + 16 + 32],
    // The new records take the offsets of lost ones, and none of them may be skipped.
    ["short-input", "lacks its records from offset 1 to 2", 1, 1 + 2 + 8 + 16 + 32],
  ])("%s: the error names the offset at which they go on", async (name, why, offset, total) => {
    const totals = new Totals(log, name);
    await totals.send([8, 16, 32]);
    const message = await totals.refusal();
    expect(message).toMatch(new RegExp(`${why}.* go on at offset ${offset} of ${name}/0`));
    await followAdvice(message, restored.address);
    await totals.run();
    await totals.send([0]);
    await totals.run();
    expect((await totals.results()).at(-1)).toBe(total);
  });
});
