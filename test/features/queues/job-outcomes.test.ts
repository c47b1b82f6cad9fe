// queue.wait, from the SDK to real brokers.
import { silentLogger } from "@stratalog/base";
import type { NewQueue, Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster({ brokers: 3, clock: "virtual" });
  log = cluster.connect({ logger: silentLogger });
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

async function newQueue(settings: NewQueue) {
  await log.admin().createQueue(settings);
  return log.queue({ name: settings.name });
}

const codeOf = (call: Promise<unknown>) => call.catch(({ code }) => code);

describe("wait", () => {
  it("gives the same outcome before and after a job's end, as get does", async () => {
    await using queue = await newQueue({ name: "ends", unique: "key" });
    const jobs = await queue.addBatch(
      ["good", "bad", "unwanted", "old"].map((key) => ({ key, value: key })),
    );
    const waitForAll = () => Promise.all(jobs.map(({ address }) => queue.wait(address)));
    const early = waitForAll();
    await queue.cancel(jobs[2]);
    await queue.add({ key: "old", value: "new" });
    await queue.work({ handler: (job) => (job.text() === "bad" ? job.fail("no") : undefined) });
    const expected = [
      { outcome: "done", address: "0/0", offset: 0n },
      { outcome: "dead", error: { message: "no" } },
      { outcome: "cancelled" },
      { outcome: "replaced" },
    ];
    expect(await early).toMatchObject(expected);
    expect(await waitForAll()).toMatchObject(expected);
    expect(await Promise.all(jobs.map((job) => queue.get(job)))).toMatchObject(expected);
    expect(await queue.wait("0/99")).toMatchObject({ outcome: "not-found" });
  });

  it("ends with its signal, its queue object or its queue, and leaves other waits alone", async () => {
    await using queue = await newQueue({ name: "stops" });
    const [job, controller] = [await queue.add({ value: 1 }), new AbortController()];
    const other = log.queue({ name: "stops" });
    const { signal } = controller;
    const codes = [queue.wait(job, { signal }), other.wait(job), queue.wait(job)].map(codeOf);
    await queue.wait("0/99");
    controller.abort();
    await other.close();
    await log.admin().deleteQueue("stops");
    await log.admin().createQueue({ name: "stops", from: "earliest" });
    expect(await Promise.all(codes)).toEqual(["ABORTED", "CLOSED", "QUEUE_NOT_FOUND"]);
  });

  it("refuses what is no address in its queue", async () => {
    await using queue = await newQueue({ name: "strict" });
    const added = await queue.add({ value: 1 });
    for (const job of ["k", null, { key: "k" }, { ...added, topic: "other" }]) {
      expect(await codeOf(queue.wait(job as never))).toBe("INVALID_REQUEST");
    }
    await expect(queue.wait("9/0")).rejects.toThrow("partition");
  });

  it("works as a unary call on every broker, for up to 10,000 jobs", async () => {
    await using queue = await newQueue({ name: "unary" });
    for (const brokerId of [1, 2, 3]) {
      const broker = await log.connection({ brokerId });
      const ask = (request: object) =>
        broker.call(
          "QueueService",
          "waitJobs",
          { queue: "unary", ...request },
          { timeoutMs: 100_000 },
        );
      const job = await queue.add({ value: 1 });
      const offset = Number(job.offset);
      const ranges = [{ offset }, { offset }];
      // These are more than a broker forwards to the leader as long polls.
      const polls = Array.from({ length: 110 }, () => ask({ ranges, maxWaitMs: 80_000 }));
      expect((await ask({ ranges, maxWaitMs: 10 })).ended).toEqual([]);
      await queue.cancel(job);
      for (const { ended } of await Promise.all(polls)) {
        expect(ended).toMatchObject([{ offset, count: 1, outcome: "cancelled" }]);
      }
      expect((await ask({ ranges: [{ count: 10_000 }] })).ended).toHaveLength(2);
      for (const wrong of [[], [{ offset: -1 }], [{ count: 10_001 }]]) {
        expect(await codeOf(ask({ ranges: wrong }))).toBe("INVALID_REQUEST");
      }
    }
  });

  it("gives no outcome for an invalid job that can still be cancelled", async () => {
    await using queue = await newQueue({ name: "unscanned", partitions: 1 });
    await using producer = log.producer();
    await using holder = log.producer({ transactionalId: "unscanned" });
    // The queue scans nothing behind an open transaction.
    await holder.transaction(async (tx) => {
      await tx.add(queue, { value: 1 });
      const headers = { "deliver.priority": "high" };
      const job = await producer.send({ topic: "unscanned", value: 2, headers });
      const status = await queue.get(job);
      expect([status?.state, status?.outcome]).toEqual(["dead", undefined]);
      await queue.cancel(job);
      expect(await queue.wait(job)).toMatchObject({ outcome: "cancelled" });
    });
  });

  it("answers more waits than fit into one call, across an election", async () => {
    await using queue = await newQueue({ name: "many" });
    const jobs = await queue.addBatch(Array.from({ length: 12_000 }, (_, value) => ({ value })));
    const waits = Promise.all(jobs.map(async (job) => (await queue.wait(job)).outcome));
    await queue.purge({ max: 100 });
    const [{ leader }] = (await log.admin().describeQueue("many")).partitions;
    await cluster.killBroker(leader);
    await queue.work({ concurrency: 100, handler: () => {} });
    expect(await waits).toEqual(jobs.map((_, at) => (at < 100 ? "cancelled" : "done")));
  });
});
