// What a signal releases, and what a program can still do after the abort.
import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import { silentLogger } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import type { Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";

const ABORTED = { code: "ABORTED" };
const PATIENT = { timeout: DEADLINES.waitMs };
let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster();
  log = cluster.connect({ logger: silentLogger });
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

describe.concurrent("a member whose signal has aborted", () => {
  const committed = async (group: string) =>
    (await log.admin().describeGroup(group)).offsets.find(({ topic }) => topic === group)?.offset;

  /** The topic has one record, and the same name as the group. */
  async function member(name: string, options: object, hasCompany = true) {
    await log.admin().createTopic({ name, partitions: 1 });
    await log.producer().send({ topic: name, value: "one" });
    if (hasCompany) {
      await log.admin().createTopic({ name: `${name}-other`, partitions: 1 });
      const other = log.consumer({ group: name, topics: [`${name}-other`], from: "latest" });
      void other.run({ handler() {} });
      await vi.waitUntil(() => other.assignment.length > 0, PATIENT);
    }
    const end = new AbortController();
    const consumer = log.consumer({ group: name, topics: [name], signal: end.signal, ...options });
    return { consumer, end };
  }

  it.for(["pass", "commit"])("can %s its record long after it left the loop", async (call) => {
    const { consumer, end } = await member(call, { from: "earliest" });
    for await (const _ of consumer) break;
    end.abort();
    await delay(4_500);
    await consumer[call]();
    await consumer.close();
    expect(await committed(call)).toBe(1n);
  });

  it.for([
    { name: "first-note", commit: "after", before: undefined, flushMs: 300 },
    { name: "next-note", commit: "manual", before: "running", flushMs: 4_500 },
  ])("can commit metadata $flushMs ms after its records are done", async (given) => {
    const { name, commit, before, flushMs } = given;
    const { consumer, end } = await member(name, { from: "earliest", commit });
    const note = (metadata) =>
      consumer.commit([{ topic: name, partition: 0, offset: 1, metadata }]);
    const records = consumer[Symbol.asyncIterator]();
    await records.next();
    await note(before);
    end.abort();
    await expect(records.next()).rejects.toMatchObject(ABORTED);
    await delay(flushMs);
    await note("stopped");
    await consumer.closed;
    const { offsets } = await log.admin().describeGroup(name);
    expect(offsets.find(({ topic }) => topic === name)).toMatchObject({ metadata: "stopped" });
  });

  it("commits and leaves without any further call", async () => {
    const times = { commitIntervalMs: 3_600_000, sessionTimeoutMs: 1_800_000 };
    const { consumer, end } = await member("left", { from: "earliest", ...times });
    const state = async () => [
      await committed("left"),
      (await log.admin().describeGroup("left")).members.length,
    ];
    await expect(consumer.run({ handler: () => end.abort() })).rejects.toMatchObject(ABORTED);
    await vi.waitFor(async () => expect(await state()).toEqual([1n, 1]), PATIENT);
  });

  async function idleUntilClosed(name: string, hasCompany: boolean) {
    const { consumer, end } = await member(name, { from: "latest", commit: "manual" }, hasCompany);
    consumer.on("assigned", () => end.abort());
    await expect(consumer.batches().next()).rejects.toMatchObject(ABORTED);
    await consumer.closed;
    return consumer;
  }

  it("commits where it started, so that its successor skips nothing", async () => {
    await (await idleUntilClosed("alone", false)).commit();
    expect(await committed("alone")).toBe(1n);
  });

  it("is refused beside other members only if a commit would change what is read", async () => {
    const consumer = await idleUntilClosed("shared", true);
    await consumer.commit();
    await consumer.commit(consumer.positions);
    await expect(
      consumer.commit([{ topic: "shared", partition: 0, offset: 0 }]),
    ).rejects.toMatchObject({ code: "UNKNOWN_MEMBER" });
  });
});

it("an aborted worker returns its job, without using up an attempt", async () => {
  await log.admin().createQueue({ name: "mail", lockMs: 300_000 });
  const queue = log.queue({ name: "mail" });
  await queue.add({ value: "job" });
  const [end, started] = [new AbortController(), Promise.withResolvers<void>()];
  const handler = (_, { signal }) => {
    started.resolve();
    return once(signal, "abort");
  };
  const worker = await queue.work({ signal: end.signal, drainTimeoutMs: 100, handler });
  await started.promise;
  end.abort();
  await worker.finished;
  const { value: job } = await queue.jobs().next();
  expect(job.attempt).toBe(1);
  await job.done();
});

it("an aborted transaction frees its readers and its producer, even if its function hangs", async () => {
  const topic = "payments";
  await log.admin().createTopic({ name: topic, partitions: 1 });
  const [end, producer] = [new AbortController(), log.producer({ transactionTimeoutMs: 900_000 })];
  const hang = async (tx) => {
    await tx.send({ topic, value: "aborted" });
    end.abort();
    await Promise.withResolvers().promise;
  };
  await expect(producer.transaction(hang, { signal: end.signal })).rejects.toMatchObject({
    code: "TRANSACTION_ABORTED",
  });
  await expect.poll(() => log.admin().listTransactions(), PATIENT).toEqual([]);
  await producer.transaction((tx) => tx.send({ topic, value: "kept" }));
  const texts = [];
  for await (const record of log.replay({ topic })) texts.push(record.text());
  expect(texts).toEqual(["kept"]);
});
