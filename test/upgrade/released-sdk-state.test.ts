import { connect, MemorySnapshotStore, type Stratalog } from "@stratalog/client";
import { LEVEL } from "@stratalog/metadata";
import { describe, expect, it, vi } from "vitest";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { RELEASES, releasedClient, releasedProgram } from "../kit/repository/releases.ts";
import { STRATA } from "../kit/strata/strata-program.ts";

// A release's SDK and broker store results of jobs, snapshots and cursors. Both SDKs use them on this
// build's broker, at the release's feature level and at its own. Each writer returns its check.

/** That of release 0.8.0. */
const FIRST_LEVEL_WITH_TIME_ORDER = 8;

type Check = (log: Stratalog) => Promise<void>;

async function writeResults(writer: Stratalog): Promise<Check> {
  const name = "reports";
  await writer.admin().createQueue({ name, partitions: 1, keepResultsMs: 3_600_000 });
  await using written = writer.queue({ name });
  const jobs = await written.addBatch(["done", "dead", "cancelled"].map((value) => ({ value })));
  await written.cancel(jobs[2]);
  await written.work({ handler: (job) => (job.text() === "done" ? { pages: 3 } : job.fail("no")) });
  for (const job of jobs) await written.wait(job);
  return async (log) => {
    const queue = log.queue({ name });
    const ended = await Promise.all(jobs.map((job) => queue.wait(job)));
    expect(ended.map(({ outcome }) => outcome)).toEqual(["done", "dead", "cancelled"]);
    expect(await queue.result(jobs[0].address)).toEqual({ pages: 3 });
    expect(await queue.history()).toMatchObject([{ result: { pages: 3 } }]);
  };
}

async function writeEntitySnapshot(writer: Stratalog): Promise<Check> {
  for (const name of ["bank", "snapshots"]) {
    await writer.admin().createTopic({ name, partitions: 1, keyIndex: true });
  }
  const fold = vi.fn((sum, cents) => sum + cents);
  const options = { topic: "bank", initial: () => 0, fold, snapshots: { topic: "snapshots" } };
  await using accounts = writer.stream({ ...options, snapshotEvery: 1 });
  await accounts.update("ann", { decide: () => [100, 200] });
  await writer.updateStreams((tx) => {
    const events = writer.stream({ topic: "bank" });
    tx.append(events, "ann", [-5]);
    tx.append(events, "bob", [5]);
  });
  return async (log) => {
    fold.mockClear();
    expect(await log.stream(options).load("ann")).toMatchObject({ state: 295, count: 3 });
    expect(fold).toHaveBeenCalledTimes(1);
  };
}

async function writeViewSnapshot(writer: Stratalog): Promise<Check> {
  const topic = "visits";
  await writer.admin().createTopic({ name: topic, partitions: 2 });
  const fold = vi.fn((count = 0) => count + 1);
  const store = new MemorySnapshotStore();
  let visitCount = 0;
  const visit: Check = async (log) => {
    fold.mockClear();
    await log.producer().send({ topic, key: "ann", value: "home" });
    await using view = await log.materialize({ topic, fold, store, version: 1 });
    expect(view.get("ann")).toBe(++visitCount);
    expect(fold).toHaveBeenCalledTimes(1);
  };
  await visit(writer);
  return visit;
}

async function writeCursor(writer: Stratalog): Promise<Check> {
  const topic = "news";
  await writer.admin().createTopic({ name: topic, partitions: 2 });
  for (const value of ["read", "unread"]) await writer.producer().send({ topic, key: "k", value });
  const replay = writer.replay({ topic });
  for await (const _ of replay) break;
  const { cursor } = replay;
  return async (log) => {
    const texts = [];
    for await (const record of log.replay({ topic, from: { cursor } })) texts.push(record.text());
    expect(texts).toEqual(["unread"]);
  };
}

/** Both SDKs must agree on the order, also of equal timestamps, and on a cursor within it. */
async function writeTimeOrder(writer: Stratalog): Promise<Check> {
  const topic = "moves";
  await writer.admin().createTopic({ name: topic, partitions: 3 });
  const startMs = Date.now();
  for (let value = 0; value < 12; value++) {
    const timestamp = startMs + Math.floor(value / 2);
    await writer.producer().send({ topic, partition: 2 - (value % 3), timestamp, value });
  }
  const replay = writer.replay({ topic, orderBy: "time" });
  const steps = [];
  for await (const record of replay) steps.push({ value: record.json(), cursor: replay.cursor });
  const values = steps.map(({ value }) => value);
  expect(values).toHaveLength(12);
  return async (log) => {
    const read = async (from) => {
      const seen = [];
      for await (const record of log.replay({ topic, orderBy: "time", from }))
        seen.push(record.json());
      return seen;
    };
    expect(await read("earliest")).toEqual(values);
    expect(await read({ cursor: steps[4].cursor })).toEqual(values.slice(5));
  };
}

describe.for(RELEASES.filter(({ level }) => level >= LEVEL.jobResults))(
  "the results, snapshots and cursors of release $version",
  ({ version, level }) => {
    const old = releasedProgram(version, `results, snapshots and cursors of ${version}`) ?? "";

    it.skipIf(old === "")("serve both SDKs during an upgrade and after it", async () => {
      await using cluster = await ProcessCluster.create({ brokers: 1 });
      const broker = cluster.broker(1);
      broker.program = old;
      await broker.start();
      await using released = await releasedClient(old, cluster.addresses);
      const writers = [writeResults, writeEntitySnapshot, writeViewSnapshot, writeCursor];
      if (level >= FIRST_LEVEL_WITH_TIME_ORDER) writers.push(writeTimeOrder);
      const checks = await Promise.all(writers.map((write) => write(released)));
      const checkAll = async (): Promise<void> => {
        await using current = connect({ brokers: cluster.addresses });
        for (const log of [current, released]) for (const check of checks) await check(log);
      };
      await checkAll();

      await broker.kill();
      broker.program = STRATA;
      await broker.start();
      await checkAll();

      await released.admin().changeUpgrade("finish");
      await broker.stop();
      await broker.start();
      await checkAll();
    });
  },
);
