import { silentLogger } from "@stratalog/base";
import type { Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

let cluster: TestCluster;
let log: Stratalog;
let topicCount = 0;

beforeAll(async () => {
  cluster = await startTestCluster();
  log = cluster.connect({ logger: silentLogger });
  await log.admin().createTopic({ name: "accounts", keyIndex: true });
  await log.admin().createQueue({ name: "idle" });
  await log.queue({ name: "idle" }).add({ value: "no worker takes this job" });
});

afterAll(() => cluster[Symbol.asyncDispose]());

const FAILURES = {
  "a timeout of its own": () =>
    log.queue({ name: "idle" }).wait("0/0", { signal: AbortSignal.timeout(20) }),
  "a conflict": () => log.stream({ topic: "accounts" }).append("ann", [{}], { expected: "some" }),
  "an invalid call": () => log.queue({ name: "idle" }).wait("no address"),
  "retriable: false": () => Promise.reject(Object.assign(new Error("never"), { retriable: false })),
};

describe.each(["run", "transform", "work"] as const)("a handler of %s", (call) => {
  it.each([
    [2, "a timeout of its own"],
    [2, "a conflict"],
    [1, "an invalid call"],
    [1, "retriable: false"],
  ] as const)("is called %i times if it first fails with %s", async (expected, failure) => {
    const name = `input-${++topicCount}`;
    await log.admin().createQueue({ name, partitions: 1, backoffMs: 0 });
    await using queue = log.queue({ name });
    const job = await queue.add({ value: "first" });
    let callCount = 0;
    const handle = async (): Promise<undefined> => {
      if (++callCount === 1) await FAILURES[failure]();
    };
    if (call === "work") {
      await queue.work({ handler: handle });
      await queue.wait(job);
    } else {
      await queue.add({ value: "last" });
      const consumer = log.consumer({ group: name, topics: [name], from: "earliest" });
      await consumer[call]({
        retry: { backoffMs: 0 },
        deadLetter: true,
        handler: (record) => (record.text() === "first" ? handle() : void consumer.close()),
      });
    }
    expect(callCount).toBe(expected);
  });
});
