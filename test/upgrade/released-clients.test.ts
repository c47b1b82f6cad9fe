import { DEADLINES } from "@stratalog/base/testing";
import { connect, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { replayAll } from "../kit/loads/acknowledged-load.ts";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { STRATA } from "../kit/strata/strata-program.ts";
import { RELEASES, releasedClient, releasedProgram } from "../kit/repository/releases.ts";
import { TransactionalLoad } from "./transactional-load.ts";

// The same calls in both directions: a released SDK against a broker of this build, and this
// build's SDK against a released broker.

const PAIRS = RELEASES.flatMap(({ version }) => {
  const old = releasedProgram(version, `the SDK and the brokers of ${version}`) ?? "";
  return [
    { name: `the SDK of ${version} with this broker`, old, isBrokerOld: false },
    { name: `this SDK with the broker of ${version}`, old, isBrokerOld: true },
  ];
});

describe.for(PAIRS)("$name", ({ old, isBrokerOld }) => {
  describe.skipIf(old === "")("can", () => {
    let cluster: ProcessCluster;
    let log: Stratalog;
    const valuesOf = async (topic: string) => [...(await replayAll(log, topic)).values()];

    beforeAll(async () => {
      cluster = await ProcessCluster.create({ brokers: 1 });
      cluster.broker(1).program = isBrokerOld ? old : STRATA;
      await cluster.startAll();
      const brokers = cluster.addresses;
      const requestTimeoutMs = DEADLINES.requestMs;
      log = isBrokerOld ? connect({ brokers, requestTimeoutMs }) : releasedClient(old, brokers);
    });

    afterAll(async () => {
      await log?.close();
      await cluster[Symbol.asyncDispose]();
    });

    it("produce, consume with a dead letter, reset offsets and delete records", async () => {
      const topic = "orders";
      await log.admin().createTopic({ name: topic, partitions: 1 });
      await using producer = log.producer({ compression: "gzip" });
      for (const value of ["a", "bad", "b"]) await producer.send({ topic, key: "k", value });
      const handled: unknown[] = [];
      const consumer = log.consumer({ group: "billing", topics: [topic], fromBeginning: true });
      const running = consumer.run({
        retry: { attempts: 2, backoffMs: 1 },
        deadLetter: true,
        handler: (record) => {
          if (record.text() === "bad") throw new Error("bad");
          handled.push(record.text());
        },
      });
      await expect.poll(() => handled).toEqual(["a", "b"]);
      await consumer.close();
      await running;
      expect(await valuesOf("orders.dlq")).toEqual(["bad"]);
      expect(await log.admin().groupLag("billing")).toMatchObject([{ committed: 3n }]);
      await log.admin().resetOffsets("billing", { to: "earliest" });
      expect(await log.admin().groupLag("billing")).toMatchObject([{ committed: 0n }]);
      await log.admin().deleteRecords(topic, { before: { offset: 2 } });
      expect(await valuesOf(topic)).toEqual(["b"]);
    });

    it("change and delete a topic", async () => {
      const admin = log.admin();
      await admin.createTopic({ name: "scratch", partitions: 1 });
      await admin.addPartitions("scratch", 2);
      await admin.alterConfig("scratch", { set: { "retention.ms": "60000" } });
      await expect
        .poll(async () => (await admin.describeTopic("scratch")).partitions)
        .toHaveLength(2);
      await admin.deleteTopic("scratch");
      await expect(admin.describeTopic("scratch")).rejects.toMatchObject({
        code: "UNKNOWN_TOPIC_OR_PARTITION",
      });
    });

    // A released broker would make the change if it ignored a field that is new.
    if (isBrokerOld)
      it("ask for dry runs, which change nothing", async () => {
        const [admin, name, dry] = [log.admin(), "kept", { dryRun: true }];
        await admin.createTopic({ name, partitions: 1 });
        await log.producer().send({ topic: name, value: "a" });
        await admin.commitOffsets(name, [{ topic: name, partition: 0, offset: 1n }]);
        await admin.createQueue({ name, from: "earliest" });
        const state = async () => ({
          topics: await admin.listTopics(),
          topic: await admin.describeTopic(name),
          values: await valuesOf(name),
          lag: await admin.groupLag(name),
          queues: await admin.listQueues(),
        });
        const before = await state();
        for (const call of [
          () => admin.createTopic({ name: "imagined" }, dry),
          () => admin.addPartitions(name, 2, dry),
          () => admin.alterConfig(name, { set: { "retention.ms": "60000" } }, dry),
          () => admin.deleteRecords(name, { before: "latest", ...dry }),
          () => admin.commitOffsets(name, [{ topic: name, partition: 0, offset: 0n }], dry),
          () => admin.deleteGroup(name, dry),
          () => admin.createQueue({ name: "imagined" }, dry),
          () => admin.pauseQueue(name, dry),
          () => admin.deleteQueue(name, dry),
          () => admin.deleteTopic(name, dry),
        ]) {
          await call();
        }
        expect(await state()).toEqual(before);
      });

    it("retry, release, fail and revive jobs", async () => {
      await log.admin().createQueue({ name: "mail", partitions: 1, attempts: 2, backoffMs: 1 });
      const queue = log.queue({ name: "mail" });
      await queue.addBatch(["good", "flaky", "released", "bad"].map((value) => ({ value })));
      const attempts: Record<string, number[]> = {};
      const worker = await queue.work({
        concurrency: 2,
        handler: (job, { attempt }) => {
          const name = job.text() ?? "";
          const runs = (attempts[name] ??= []).push(attempt);
          if (name === "released" && runs === 1) return job.release();
          if (name === "flaky" && runs === 1) throw new Error("once");
          if (name === "bad" && runs <= 2) throw new Error("twice");
          return undefined;
        },
      });
      const dead = { state: "dead", failedCount: 2, error: { message: "twice" } };
      await expect.poll(() => queue.peek()).toMatchObject([dead]);
      expect(await queue.revive({ max: 10 })).toMatchObject({ count: 1 });
      await expect.poll(() => queue.peek()).toEqual([]);
      await worker.close();
      expect(attempts).toEqual({ good: [1], flaky: [1, 2], released: [1, 1], bad: [1, 2, 1] });
    });

    if (isBrokerOld)
      it("hear failures with onError, while the queue's attempts change", async () => {
        await log.admin().createQueue({ name: "hooks", attempts: 1, backoffMs: 0 });
        await using queue = log.queue({ name: "hooks" });
        await queue.add({ value: "a" });
        const heard: boolean[] = [];
        await queue.work({
          handler: async (job) => {
            await expect.poll(() => heard).toHaveLength(job.attempt - 1);
            await log.admin().alterQueue("hooks", { attempts: job.attempt === 1 ? 9 : 2 });
            throw new Error("down");
          },
          onError: (_error, _job, { isLast }) => heard.push(isLast),
        });
        await expect.poll(() => heard).toEqual([false, true]);
        expect(await queue.peek()).toMatchObject([{ state: "dead", failedCount: 2 }]);
      });

    it("commit and abort transactions, and transform their records", async () => {
      await using load = await TransactionalLoad.start([log]);
      for (let round = 0; round < 3; round++) await load.more();
      await load.stopAndVerify();
    });

    it("append to a stream on a condition and with an id", async () => {
      const config = { "index.keys": "true", "message.id.window.ms": "3600000" };
      await log.admin().createTopic({ name: "carts", partitions: 1, config });
      await using carts = log.stream<string>({ topic: "carts" });
      const open = (id: string) => carts.append("cart-1", ["opened"], { id, expected: "none" });
      expect(await open("first")).toMatchObject({ revision: 0n, duplicate: false });
      expect(await open("first")).toMatchObject({ revision: 0n, duplicate: true });
      await expect(open("second")).rejects.toMatchObject({ code: "WRONG_EXPECTED_REVISION" });
      const { state } = await carts.update("cart-1", {
        initial: 0,
        fold: (count) => count + 1,
        decide: () => ["paid"],
      });
      expect(state).toBe(2);
      expect(await carts.read("cart-1")).toMatchObject({ events: ["opened", "paid"] });
    });
  });
});
