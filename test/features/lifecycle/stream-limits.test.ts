// One client with more streams than a connection allows. A small limit keeps the numbers small.
import { silentLogger } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import type { Stratalog } from "@stratalog/client";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";

const STREAMS_PER_CONNECTION = 2;
const STREAMS_MAX = 32 * STREAMS_PER_CONNECTION;
const PATIENT = { timeout: DEADLINES.waitMs, interval: 20 };

let cluster: TestCluster;
let log: Stratalog;

beforeAll(async () => {
  cluster = await startTestCluster({
    settings: { "connection.max.streams": STREAMS_PER_CONNECTION },
  });
  await using setup = cluster.connect();
  await setup.admin().createQueue({ name: "mail", partitions: 1 });
  await setup.admin().createTopic({ name: "orders", partitions: 1 });
  await setup.producer().send({ topic: "orders", value: "one" });
});

beforeEach(() => {
  log = cluster.connect({ logger: silentLogger });
});

// The readers still hold their records.
afterEach(() => log.close({ timeoutMs: 2_000 }));
afterAll(() => cluster.stop());

function refusal(what: string) {
  return {
    code: "INVALID_REQUEST",
    message: expect.stringMatching(new RegExp(`too many ${what}.*connection.max.streams`)),
    details: { subcode: "too-many-streams", limit: STREAMS_MAX },
  };
}

describe("the streams of one client to one broker", () => {
  it("serves workers up to the limit, refuses one more, and has room again after a close", async () => {
    const queue = log.queue({ name: "mail" });
    const workers = [];
    while (workers.length < STREAMS_MAX) workers.push(await queue.work({ handler() {} }));
    await expect(queue.work({ handler() {} })).rejects.toMatchObject(refusal("workers"));
    expect(await queue.counts()).toMatchObject({ waiting: 0 });

    await Promise.all(workers.map((worker) => worker.close()));
    const handler = vi.fn<() => void>();
    await queue.work({ handler });
    await queue.add({ value: "hello" });
    await vi.waitFor(() => expect(handler).toHaveBeenCalledOnce(), PATIENT);
  });

  it("serves readers up to the limit, and refuses one more", async () => {
    const read = () =>
      log
        .consumer({ assign: [{ topic: "orders", partition: 0, offset: 0 }] })
        [Symbol.asyncIterator]()
        .next();
    for (let count = 0; count < STREAMS_MAX; count++) await read();
    await expect(read()).rejects.toMatchObject(refusal("consumers"));
    const replay = log.replay({ topic: "orders" })[Symbol.asyncIterator]();
    await expect(replay.next()).rejects.toMatchObject(refusal("consumers"));
  });

  it("serves group members up to the limit, and refuses one more", async () => {
    const join = (group: string) =>
      log
        .consumer({ group, topics: ["orders"], fromBeginning: true })
        [Symbol.asyncIterator]()
        .next();
    for (let count = 0; count < STREAMS_MAX; count++) await join(`group-${count}`);
    await expect(join("one-more")).rejects.toMatchObject(refusal("group members"));
  });

  it("serves streams that were opened before the broker had named its limit", async () => {
    const first = async () => {
      const consumer = log.consumer({ assign: [{ topic: "orders", partition: 0, offset: 0 }] });
      return (await consumer[Symbol.asyncIterator]().next()).value?.text();
    };
    expect(await Promise.all(Array.from({ length: 20 }, first))).toEqual(Array(20).fill("one"));
  });

  it("has no limit for producers, and gives each its own results", async () => {
    await log.admin().createTopic({ name: "numbers", partitions: 1 });
    const send = (_: unknown, n: number) =>
      log.producer().send({ topic: "numbers", value: String(n) });
    const results = await Promise.all(Array.from({ length: 150 }, send));
    const stored = [];
    for await (const record of log.replay({ topic: "numbers" })) stored.push(Number(record.text()));
    expect(results.map(({ offset }) => stored[Number(offset)])).toEqual([...results.keys()]);
    expect(stored).toHaveLength(150);
  });
});
