// A Node stream ends its source with `return` or `throw`, while a `next` is still waiting.
import { once } from "node:events";
import { Readable } from "node:stream";
import type { Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster();
  log = cluster.connect();
  await log.admin().createTopic({ name: "orders", partitions: 1, keyIndex: true });
  await log.stream({ topic: "orders" }).append("a", [1]);
  await log.admin().createQueue({ name: "mails", partitions: 1 });
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

describe.each([undefined, new Error("the user has left")])(
  "a stream destroyed with %s",
  (error) => {
    async function destroy(stream: Readable): Promise<void> {
      stream.on("error", () => {}).destroy(error);
      await expect.poll(() => stream.closed).toBe(true);
      expect(stream.errored).toBe(error ?? null);
    }

    it.each([
      ["a follow of one key", 2, () => log.stream({ topic: "orders" }).follow({ keys: ["a"] })],
      ["a follow of all keys", 2, () => log.stream({ topic: "orders" }).follow()],
      ["a replay's batches", 1, () => log.replay({ topic: "orders", follow: true }).batches()],
    ])("ends %s on a quiet topic", async (_name, count, open) => {
      let seen = 0;
      const stream = Readable.from(open()).on("data", () => seen++);
      await expect.poll(() => seen).toBe(count);
      await destroy(stream);
    });

    it("ends a loop over an empty queue", async () => {
      const queue = log.queue({ name: "mails" });
      await queue.add({ value: "hello" });
      const stream = Readable.from(queue.jobs());
      const [job] = await once(stream, "data");
      await job.done();
      await destroy(stream);
    });

    it("keeps a loop open until its running job is settled", async () => {
      const queue = log.queue({ name: "mails" });
      await queue.add({ value: "hello" });
      const stream = Readable.from(queue.jobs()).on("error", () => {});
      const [job] = await once(stream, "data");
      stream.destroy(error);
      await log.admin().describeQueue("mails");
      expect(stream.closed).toBe(false);
      await job.done();
      await expect.poll(() => stream.closed).toBe(true);
    });

    it("lets the client's close wait for the running job", async () => {
      const client = cluster.connect();
      const queue = client.queue({ name: "mails" });
      await queue.add({ value: "hello" });
      const stream = Readable.from(queue.jobs()).on("error", () => {});
      const [job] = await once(stream, "data");
      stream.destroy(error);
      const closing = client.close({ timeoutMs: 60_000 });
      await log.admin().describeQueue("mails");
      await expect(job.done()).resolves.toBeUndefined();
      await closing;
    });
  },
);

it("a replay with an end delivers the batch that was requested before its return", async () => {
  const batches = log.replay({ topic: "orders" }).batches();
  const [first] = await Promise.all([batches.next(), batches.return()]);
  expect(first).toMatchObject({ done: false, value: { count: 1 } });
});
