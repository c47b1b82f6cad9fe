// `consumer.transform` against real brokers: each input has its output exactly once.
import { setTimeout as sleep } from "node:timers/promises";
import { CodedError, silentLogger } from "@stratalog/base";
import { type ConsumedRecord, readDeadLetter, type Stratalog } from "@stratalog/client";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { startTestCluster, type TestCluster } from "@stratalog/testing";
import {
  timedClient,
  until,
  valuesOf,
  watchedClient,
} from "../../../packages/testing/src/testing/transaction-rig.ts";

let cluster: TestCluster;
let log: Stratalog;
let pipelineCount = 0;

beforeAll(async () => {
  cluster = await startTestCluster({ clock: "virtual" });
  log = cluster.connect({ logger: silentLogger });
});

afterAll(async () => {
  await log.close();
  await cluster.stop();
});

/** Two topics and a group. Inputs are the numbers from 0, with seven keys. */
async function newPipeline(partitions = 3) {
  const [input, output] = [`in-${++pipelineCount}`, `out-${pipelineCount}`];
  await log.admin().createTopic({ name: input, partitions });
  const config = { "max.message.bytes": "4096" };
  await log.admin().createTopic({ name: output, partitions, config });
  const producer = log.producer();
  let count = 0;
  const outputs = async (): Promise<number[]> => (await valuesOf(log, output)).map(Number);
  const untilCommitted = () =>
    until(async () => {
      const lags = await log.admin().groupLag(input);
      expect(lags.reduce((sum, each) => sum + Number(each.committed ?? 0), 0)).toBe(count);
    });
  return {
    input,
    output,
    outputs,
    untilCommitted,
    reading: { group: input, topics: [input], fromBeginning: true },
    copy: ({ key, value }: ConsumedRecord) => [{ topic: output, key, value }],
    async feed(more: number): Promise<void> {
      const values = Array.from({ length: more }, () => count++);
      const records = values.map((value) => ({ key: `k${value % 7}`, value }));
      await producer.sendBatch({ topic: input, records });
    },
    /** Each input once, and those of a key in order. */
    async expectExact(): Promise<void> {
      await untilCommitted();
      const byKey = (a: number, b: number): number => (a % 7) - (b % 7);
      const inputs = Array.from({ length: count }, (_, value) => value);
      expect((await outputs()).toSorted(byKey)).toEqual(inputs.toSorted(byKey));
    },
  };
}

describe("transform", () => {
  it("sends one result of each record, with retries and concurrency, and no plain commit", async () => {
    const line = await newPipeline();
    await line.feed(300);
    const consumer = log.consumer({ ...line.reading, commitIntervalMs: 10 });
    const running = consumer.transform({
      concurrency: 16,
      orderBy: "key",
      retry: { backoffMs: 1 },
      handler: async (record, { attempt }) => {
        if (attempt === 1 && record.position % 10 === 3) throw new Error("again");
        return line.copy(record);
      },
    });
    await line.expectExact();
    await expect(consumer.commit()).rejects.toThrow("transform commits by itself");
    await consumer.close();
    await running;
  });

  it("makes dead letters of records whose handler fails or whose result is refused", async () => {
    const line = await newPipeline(1);
    await line.feed(5);
    const topic = line.output;
    const consumer = log.consumer(line.reading);
    const running = consumer.transform({
      retry: { attempts: 1 },
      deadLetter: true,
      handler(record) {
        if (record.position === 1) throw new Error("poison");
        const bad = [new Map([[1, 2]]), "x".repeat(5_000)][record.position - 2];
        return bad === undefined
          ? line.copy(record)
          : [...line.copy(record), { topic, value: bad }];
      },
    });
    await line.untilCommitted();
    expect(await line.outputs()).toEqual([0, 4]);
    const codes = [];
    for await (const { headers } of log.replay({ topic: `${line.input}.dlq` })) {
      codes.push(readDeadLetter(headers)?.code);
    }
    expect(codes).toEqual(["", "SERDE_FAILED", "MESSAGE_TOO_LARGE"]);
    await consumer.close();
    await running;
  });

  it.each([
    ["are too large", { value: "x".repeat(5_000) }],
    ["lack a key", { key: null }],
    ["name an impossible topic", { topic: "no such name" }],
  ])("finds many results that %s at once, and reports each letter once", async (_name, flaw) => {
    const line = await newPipeline(1);
    const topic = `${line.output}-compacted`;
    const config = { "max.message.bytes": "4096", "cleanup.policy": "compact" };
    await log.admin().createTopic({ name: topic, partitions: 2, config });
    await line.feed(400);
    await using client = await watchedClient(cluster);
    let callCount = 0;
    void client.log.consumer(line.reading).transform({
      deadLetter: true,
      handler({ position, value }) {
        callCount++;
        return { topic, key: `${position}`, value, ...(position % 20 === 4 && flaw) };
      },
    });
    await line.untilCommitted();
    await client.log.close();
    expect(await valuesOf(log, topic)).toHaveLength(380);
    expect(await valuesOf(log, `${line.input}.dlq`)).toHaveLength(20);
    expect(client.logged.filter((text) => text.includes(" went to "))).toHaveLength(20);
    expect(callCount).toBeLessThan(3 * 400);
  });

  it("does not report a dead letter whose transaction is aborted", async () => {
    const line = await newPipeline(1);
    await line.feed(1);
    await using client = await watchedClient(cluster);
    client.intercept = async (method, pass) => {
      if (method !== "commitTransactionOffsets") return await pass();
      client.intercept = undefined;
      throw new CodedError("INVALID_TRANSACTION_STATE", "planted");
    };
    const handler = () => Promise.reject(new Error("poison"));
    const options = { handler, deadLetter: true, retry: { attempts: 1 } };
    void client.log.consumer(line.reading).transform(options);
    await line.untilCommitted();
    await client.log.close();
    expect(client.logged.filter((text) => text.includes(" went to "))).toHaveLength(1);
  });

  it.each(["missing", "no such name"])("names the input of a result for topic %s", async (name) => {
    const line = await newPipeline(1);
    await line.feed(3);
    await using client = await watchedClient(cluster);
    const running = client.log.consumer(line.reading).transform({
      handler: ({ position, value }) => ({ topic: position === 2 ? name : line.output, value }),
    });
    await expect(running).rejects.toMatchObject({
      message: expect.stringContaining(`${line.input}/0 at offset 2`),
      details: { inputTopic: line.input, inputPartition: 0, inputOffset: 2 },
    });
  });

  it("commits between handlers that block the event loop", async () => {
    const line = await newPipeline(1);
    await line.feed(3);
    await using client = await watchedClient(cluster);
    const commitsBefore: number[] = [];
    void client.log.consumer(line.reading).transform({
      handler(record) {
        commitsBefore.push(client.calls.filter((each) => each === "endTransaction").length);
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 550);
        return line.copy(record);
      },
    });
    await line.expectExact();
    expect(new Set(commitsBefore).size).toBe(3);
  });

  it("commits although concurrent handlers together block for longer than its timeout", async () => {
    const line = await newPipeline(1);
    await line.feed(8);
    await using consumer = log.consumer(line.reading);
    void consumer.transform({
      concurrency: 8,
      orderBy: "none",
      producer: { transactionTimeoutMs: 1_500 },
      async handler(record) {
        await sleep(1 + record.position);
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 350);
        return line.copy(record);
      },
    });
    await line.expectExact();
  });

  it("ends with a handler's last error, after it has committed the records before", async () => {
    const line = await newPipeline(1);
    await line.feed(5);
    await using consumer = log.consumer(line.reading);
    const failing = consumer.transform({
      retry: { attempts: 1 },
      handler(record) {
        if (record.position === 3) throw new Error("poison");
        return line.copy(record);
      },
    });
    await expect(failing).rejects.toThrow("poison");
    expect(await line.outputs()).toEqual([0, 1, 2]);
    void consumer.transform({ handler: line.copy });
    await line.expectExact();
  });

  it.each([
    ["an abort", "commitTransactionOffsets", false, "INVALID_TRANSACTION_STATE"],
    ["an unknown outcome that is a commit", "endTransaction", true, "OUTCOME_UNKNOWN"],
    ["an unknown outcome that is an abort", "endTransaction", false, "OUTCOME_UNKNOWN"],
  ] as const)("goes on at the right record after %s", async (_name, failing, arrives, code) => {
    const line = await newPipeline();
    await using client = await timedClient(cluster);
    // Plain commits would run often, and pass the records of the failed transaction.
    const consumer = client.log.consumer({ ...line.reading, commitIntervalMs: 10 });
    await line.feed(20);
    const running = consumer.transform({ handler: line.copy });
    await line.untilCommitted();
    let fedMeanwhile: Promise<void> | undefined;
    client.intercept = async (method, pass) => {
      if (method === "initTransactions") client.intercept = undefined;
      if (method !== failing) return await pass();
      await (fedMeanwhile ??= line.feed(20));
      if (arrives) await pass();
      if (code === "OUTCOME_UNKNOWN") await client.passRequestTimeout();
      throw new CodedError(code, "planted");
    };
    await line.feed(20);
    await until(() => expect(client.logged.join()).toMatch("is reprocessing records"));
    await line.expectExact();
    await consumer.close();
    await running;
  });

  it("commits before a partition moves, so that no record is handled twice", async () => {
    const line = await newPipeline(2);
    const callsByMember = [0, 0];
    let isOver = false;
    const member = (index: number) => {
      const consumer = log.consumer(line.reading);
      const handler = async (record: ConsumedRecord) => {
        callsByMember[index]! += 1;
        // Each member is in the middle of its records when the next change comes.
        if (!isOver) await sleep(50);
        return line.copy(record);
      };
      const producer = { transactionTimeoutMs: 600_000 };
      const running = consumer.transform({ handler, commitIntervalMs: 300_000, producer });
      return { close: () => Promise.all([consumer.close({ timeoutMs: 30_000 }), running]) };
    };
    await line.feed(2_000);
    const first = member(0);
    await until(() => expect(callsByMember[0]).toBeGreaterThan(2));
    const second = member(1);
    await until(() => expect(callsByMember[1]).toBeGreaterThan(2));
    await first.close();
    isOver = true;
    await line.expectExact();
    await second.close();
    expect(callsByMember[0]! + callsByMember[1]!).toBe(2_000);
  });

  it("commits nothing for a member that the group has replaced meanwhile", async () => {
    const line = await newPipeline(1);
    await line.feed(10);
    await using client = await watchedClient(cluster);
    const [arrived, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    client.intercept = async (method, pass) => {
      if (method !== "commitTransactionOffsets") return await pass();
      arrived.resolve();
      await released.promise;
      return await pass();
    };
    const member = { ...line.reading, instanceId: "only" };
    const zombie = client.log.consumer(member).transform({ handler: line.copy });
    zombie.catch(() => {});
    await arrived.promise;
    await using successor = log.consumer(member);
    void successor.transform({ handler: line.copy });
    await line.untilCommitted();
    released.resolve();
    await expect(zombie).rejects.toMatchObject({ code: "FENCED_INSTANCE_ID" });
    await line.expectExact();
  });

  it("commits no output of a partition that it has lost and got again", async () => {
    const line = await newPipeline(1);
    await using client = await watchedClient(cluster);
    const consumer = client.log.consumer(line.reading);
    let assignedCount = 0;
    consumer.on("assigned", () => {
      assignedCount++;
    });
    const producer = { transactionTimeoutMs: 600_000 };
    void consumer.transform({ handler: line.copy, producer });
    await line.feed(1);
    await line.untilCommitted();
    client.intercept = async (method, pass) => {
      if (method !== "commitTransactionOffsets") return await pass();
      client.intercept = undefined;
      await client.expireSession(line.input);
      await until(() => expect(assignedCount).toBe(2));
      // As a coordinator answers that has not noticed the loss.
      return {};
    };
    await line.feed(10);
    await line.expectExact();
    expect(assignedCount).toBe(2);
  });

  it("with names takes over at once from a predecessor that hangs in its commit", async () => {
    const line = await newPipeline(1);
    await line.feed(10);
    await using client = await watchedClient(cluster);
    const [arrived, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    client.intercept = async (method, pass) => {
      if (method !== "endTransaction") return await pass();
      arrived.resolve();
      await released.promise;
      return await pass();
    };
    const member = { ...line.reading, instanceId: "only" };
    const producer = { transactionalId: line.input, transactionTimeoutMs: 600_000 };
    const old = client.log.consumer(member).transform({ handler: line.copy, producer });
    await arrived.promise;
    await using successor = log.consumer(member);
    void successor.transform({ handler: line.copy, producer });
    await line.expectExact();
    released.resolve();
    await expect(old).rejects.toMatchObject({ code: "PRODUCER_FENCED" });
  });

  it("refuses consumers and intervals that cannot be exactly once", async () => {
    const handler = (): undefined => undefined;
    const reading = { group: "g", topics: ["t"] };
    await using fixed = log.consumer({ group: "g", assign: [] });
    await using early = log.consumer({ ...reading, commit: "before" });
    await using plain = log.consumer(reading);
    expect(() => fixed.transform({ handler })).toThrow("not assign");
    expect(() => early.transform({ handler })).toThrow('commit: "before"');
    expect(() => plain.transform({ handler, commitIntervalMs: 9_000 })).toThrow("at most half");
  });

  it("outlasts the death of its broker in the middle of a transaction", async () => {
    const line = await newPipeline();
    await line.feed(200);
    await using client = await watchedClient(cluster);
    const deadly = new Set(["commitTransactionOffsets", "endTransaction"]);
    client.intercept = async (method, pass) => {
      if (deadly.delete(method)) {
        await cluster.killBroker(1);
        void cluster.startBroker(1);
      }
      return await pass();
    };
    const running = client.log.consumer(line.reading).transform({ handler: line.copy });
    await until(() => expect(deadly.size).toBe(0));
    await Promise.race([line.expectExact(), running]);
  });
});
