import type { Job, Stratalog } from "@stratalog/client";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { InsufficientFunds, openBank } from "./bank-account.ts";
import { closeOnSignal } from "./close-on-signal.ts";
import { subscribe } from "./publish-subscribe.ts";
import { Asker, serve } from "./request-reply.ts";
import { startWorker } from "./work-queue.ts";

let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster();
  log = cluster.connect();
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await new Promise((resolve) => setTimeout(resolve, 10));
}

describe("work-queue.ts", () => {
  it("does each job once on any worker, and makes the impossible one a dead letter", async () => {
    const done: unknown[] = [];
    const work = (job: Job): Promise<void> => {
      if (job.text() === "job 13") return Promise.reject(new Error("impossible"));
      done.push(job.text());
      return Promise.resolve();
    };
    const workers = [await startWorker(log, work), await startWorker(log, work)];
    const queue = log.queue({ name: "jobs" });
    await queue.addBatch(Array.from({ length: 60 }, (_, n) => ({ value: `job ${n}` })));
    const dead = { state: "dead", failedCount: 5, error: { message: "impossible" } };
    await expect.poll(() => queue.peek()).toMatchObject([dead]);
    await Promise.all(workers.map((worker) => worker.close()));
    expect([done.length, new Set(done).size]).toEqual([59, 59]);
  });
});

describe("bank-account.ts", () => {
  it("never overdraws under concurrent withdrawals, and counts a repeated one once", async () => {
    // Each bank has a stream of its own, as another process would.
    const banks = [await openBank(log), await openBank(log), await openBank(log)];
    await Promise.all(banks.map((bank) => bank.deposit("ann", 100, "salary")));
    const withdraw = (n: number) => banks[n % 3]!.withdraw("ann", 30, `withdrawal-${n}`);
    const outcomes = await Promise.allSettled(Array.from({ length: 12 }, (_, n) => withdraw(n)));
    const balances = outcomes.flatMap((each) => (each.status === "fulfilled" ? each.value : []));
    expect(balances.toSorted((a, b) => b - a)).toEqual([70, 40, 10]);
    const reasons = outcomes.flatMap((each) => (each.status === "rejected" ? each.reason : []));
    expect(reasons).toEqual(Array(9).fill(expect.any(InsufficientFunds)));
    expect(await withdraw(outcomes.findIndex(({ status }) => status === "fulfilled"))).toBe(10);
    expect(await banks[0]!.balance("ann")).toBe(10);
    await Promise.all(banks.map((bank) => bank.transfer("ann", "bob", 7, "rent")));
    await expect(banks[0]!.transfer("ann", "bob", 7, "more")).rejects.toThrow(InsufficientFunds);
    expect([await banks[1]!.balance("ann"), await banks[2]!.balance("bob")]).toEqual([3, 7]);
  });
});

describe("close-on-signal.ts", () => {
  it("ends a service gracefully", async () => {
    const service = cluster.connect();
    await service.admin().createTopic({ name: "tasks", partitions: 1 });
    const consumer = service.consumer({ group: "service", topics: ["tasks"] });
    const running = consumer.run({ handler: () => {} });
    await until(() => consumer.assignment.length === 1);
    const before = process.listeners("SIGTERM");
    closeOnSignal(service);
    // The test runner has listeners of its own.
    const [close] = process.listeners("SIGTERM").filter((each) => !before.includes(each));
    close?.("SIGTERM");
    await running;
    await consumer.closed;
    expect(await log.admin().describeGroup("service")).toMatchObject({ members: [] });
  });
});

describe("publish-subscribe.ts", () => {
  it("sends every record to every subscriber", async () => {
    await log.admin().createTopic({ name: "news", partitions: 2 });
    const producer = log.producer();
    await producer.send({ topic: "news", value: "old" });
    await using reader = cluster.connect();
    const heard = { archive: [] as string[], radio: [] as string[] };
    const subscribers = (["archive", "radio"] as const).map((name) => {
      const isArchive = name === "archive";
      return subscribe(reader, { name, ...(!isArchive && { from: "latest" }) }, (news) => {
        heard[name].push(news);
      });
    });
    const groups = async (): Promise<number> => (await log.admin().listGroups()).length;
    await until(() => heard.archive.length === 1);
    while ((await groups()) < 2) await new Promise((resolve) => setTimeout(resolve, 20));
    // The group of the radio starts at the end of the topic, once it has joined.
    for (let n = 0; !heard.radio.includes("last"); n++) {
      await producer.send({ topic: "news", value: n < 3 ? `news ${n}` : "last" });
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
    await until(() => heard.archive.includes("last"));
    expect(heard.archive.toSorted()).toEqual(expect.arrayContaining(["news 0", "old"]));
    expect(heard.radio).not.toContain("old");
    await reader.close();
    await Promise.all(subscribers);
  });
});

describe("request-reply.ts", () => {
  it("matches each reply with its request", async () => {
    for (const name of ["requests", "replies"]) {
      await log.admin().createTopic({ name, partitions: 1 });
    }
    const stop = new AbortController();
    const serving = serve(log, (request) => Promise.resolve(request.toUpperCase()), stop.signal);
    const asker = new Asker(log);
    const questions = ["a", "b", "c", "d"];
    const replies = await Promise.all(questions.map((each) => asker.ask(each, 300_000)));
    expect(replies).toEqual(["A", "B", "C", "D"]);
    stop.abort();
    await expect(serving).rejects.toMatchObject({ code: "ABORTED" });
    await expect(asker.ask("e", 100)).rejects.toThrow("no reply");
  });
});
