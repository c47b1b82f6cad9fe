import { silentLogger } from "@stratalog/base";
import { connect, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, expect, it } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster({ brokers: 3 });
  log = connect({ brokers: cluster.addresses, logger: silentLogger });
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

it("every way to add a job takes its own attempts, and onError knows the last one", async () => {
  await log.admin().createQueue({ name: "mail", partitions: 1, attempts: 2, backoffMs: 3_600_000 });
  await using queue = log.queue({ name: "mail" });
  await queue.add({ value: "plain" });
  await Promise.all([queue.add({ value: "once", attempts: 1 }), queue.add({ value: "next" })]);
  await queue.add({ value: "quick" }, { backoffMs: 0.5 });
  await queue.addBatch([{ value: "own", attempts: 4 }, { value: "batch" }], {
    attempts: 3,
    backoffMs: 0,
  });
  await using producer = log.producer({ transactionalId: "orders" });
  await producer.transaction((tx) => tx.add(queue, { value: "tx", backoffMs: 1 }, { attempts: 3 }));
  const heard: Record<string, boolean[]> = {};
  await queue.work({
    handler: () => Promise.reject(new Error("down")),
    onError: (_error, job, { isLast }) =>
      ((heard[job.text() ?? ""] ??= [])[job.attempt - 1] = isLast),
  });
  await expect
    .poll(() => heard)
    .toEqual({
      plain: [false],
      once: [true],
      next: [false],
      quick: [false, true],
      own: [false, false, false, true],
      batch: [false, false, true],
      tx: [false, false, true],
    });
  const dead = await queue.peek({ state: "dead" });
  expect(
    dead.map(({ offset, maxAttempts, backoffMs }) => [offset, maxAttempts, backoffMs]),
  ).toEqual([
    [1n, 1, undefined],
    [3n, undefined, 1],
    [4n, 4, 0],
    [5n, 3, 0],
    [6n, 3, 1],
  ]);
});

it("the first job with its own attempts keeps the value that it had in the call", async () => {
  await log.admin().createQueue({ name: "reused", partitions: 1 });
  await using fresh = connect({ brokers: cluster.addresses });
  const [queue, value] = [fresh.queue({ name: "reused" }), { page: 1 }];
  await queue.add({ value });
  const adding = queue.add({ value, attempts: 2 });
  value.page = 2;
  expect((await queue.get(await adding))?.record?.json()).toEqual({ page: 1 });
});

it("peek shows a job's own attempts, whichever broker leads its partition", async () => {
  await log.admin().createQueue({ name: "wide", partitions: 3 });
  await using queue = log.queue({ name: "wide" });
  await queue.addBatch([0, 1, 2].map((partition) => ({ value: 1, partition, attempts: 7 })));
  expect((await queue.peek()).map(({ maxAttempts }) => maxAttempts)).toEqual([7, 7, 7]);
});

it.each<[object, string]>([
  [{ attempts: 0 }, "attempts is 0; it must be an integer from 1"],
  [{ backoffMs: "5s" }, 'backoffMs is "5s"'],
  [{ backoff: { type: "exponential", delay: 5 } }, 'write "backoffMs"'],
  [{ headers: { "deliver.attempts": "x" } }, "set attempts on the job"],
])("a job with %o is refused", async (fields, message) => {
  await expect(log.queue({ name: "mail" }).add({ value: 1, ...fields })).rejects.toThrow(message);
});
