// The producer against brokers that speak real gRPC on loopback and misbehave on request.
import { randomBytes } from "node:crypto";
import { machineClock } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import { compressionTypeOf, decodeBatch } from "@stratalog/record-batch";
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { MetadataCache } from "../connection/core/metadata-cache.ts";
import { json, string } from "../core/serdes/serde.ts";
import { connect } from "../api/connect.ts";
import { type AppendFate, delay, FakeCluster, useSteppedTime } from "../testing/index.ts";
import type { Stratalog } from "../api/stratalog.ts";
import { IdentitySource } from "./identity-source.ts";

let cluster: FakeCluster;
let log: Stratalog;

beforeEach(useSteppedTime);

beforeEach(async () => {
  cluster = await FakeCluster.start(2);
  cluster.createTopic("orders", 2);
  log = connect({ brokers: cluster.addresses, requestTimeoutMs: DEADLINES.requestMs });
});

afterEach(async () => {
  await log.close({ timeoutMs: 500 }).catch(() => {});
  await cluster.stop();
});

/** Values stored in a partition, in order. */
function stored(partition: number): readonly string[] {
  return cluster
    .partition("orders", partition)
    .batches.flatMap((batch) => [...decodeBatch(batch)])
    .map((record) => Buffer.from(record.value ?? []).toString());
}

const numbers = (count: number): readonly string[] =>
  Array.from({ length: count }, (_, index) => String(index));

describe("a producer", () => {
  test("resolves with the place of each record", async () => {
    const producer = log.producer();
    const first = await producer.send({ topic: "orders", partition: 1, value: "a" });
    const second = await producer.send({ topic: "orders", partition: 1, value: { b: 1 } });
    expect(first).toEqual({ topic: "orders", partition: 1, offset: 0n });
    expect(second.offset).toBe(1n);
    expect(stored(1)).toEqual(["a", '{"b":1}']);
  });

  test("settles sends in their order and before a flush, whether or not they waited", async () => {
    const producer = log.producer({
      value: { serialize: (value: string | Promise<string>) => value },
    });
    const settled: unknown[] = [];
    const send = (value: string | Promise<string>): void =>
      void producer
        .send({ topic: "orders", partition: 0, value })
        .then(({ offset }) => settled.push(offset));
    await producer.send({ topic: "orders", partition: 1, value: "known" });
    send("a");
    send(Promise.resolve("b"));
    await producer.enqueue({ topic: "orders", partition: 1, value: "behind b" });
    send("c");
    await producer.flush();
    expect(cluster.partition("orders", 0).batches).toHaveLength(1);
    expect(settled).toEqual([0n, 1n, 2n]);
  });

  test("gathers records behind unanswered partial batches, but does not wait for those", async () => {
    cluster.createTopic("wide", 16);
    const producer = log.producer();
    const send = (partition: number, value: string) =>
      producer.send({ topic: "wide", partition, value });
    const stalled = [2, 4, 6, 8, 10, 12, 14];
    await Promise.all([0, ...stalled].map((partition) => send(partition, "")));
    await new Promise((resolve) => setImmediate(resolve));
    cluster.fateOf = ({ partition }) => (partition === 0 ? "store" : "drop");
    for (const partition of stalled) send(partition, "x".repeat(200_000)).catch(() => {});
    const first = send(0, "a");
    await new Promise((resolve) => setImmediate(resolve));
    await Promise.all([first, send(0, "b")]);
    expect(cluster.partition("wide", 0).batches).toHaveLength(2);
    await producer.close({ timeoutMs: 1 });
  });

  test.each([
    ["grow behind a backlog", {}, 1 << 20, 1_000_000],
    ["grow only up to the topic's limit", {}, 600_000, 600_000],
    ["do not grow unless the broker advises it", {}, 0, 256 << 10],
    ["keep the size that the program sets", { maxBatchBytes: 256 << 10 }, 1 << 20, 256 << 10],
  ])("makes batches that %s", async (_name, options, advisedBytes, largestBytes) => {
    // The fake brokers give no advice, like released ones.
    const apply = vi.spyOn(MetadataCache.prototype, "apply");
    onTestFinished(() => apply.mockRestore());
    apply.mockImplementationOnce(function (this: MetadataCache, answer, nowMs) {
      const topics = answer.topics.map((topic) => ({ ...topic, backlogBatchBytes: advisedBytes }));
      this.apply({ ...answer, topics }, nowMs);
    });
    const records = Array(2_500).fill({ partition: 0, value: new Uint8Array(1_000) });
    const results = await log.producer(options).sendBatch({ topic: "orders", records });
    expect(results.at(-1)?.offset).toBe(2_499n);
    const sizes = cluster.partition("orders", 0).batches.map(({ length }) => length);
    expect(sizes[0]).toBeLessThanOrEqual(256 << 10);
    expect(Math.max(...sizes)).toBeLessThanOrEqual(largestBytes);
    expect(Math.max(...sizes)).toBeGreaterThan(largestBytes - 1_100);
  });

  test("compresses a batch that was closed while the producer waited for its id", async () => {
    const provide = vi.spyOn(IdentitySource.prototype, "provide").mockImplementation(() => {});
    onTestFinished(() => provide.mockRestore());
    const records = Array(300).fill({ partition: 0, value: new Uint8Array(1_000) });
    const sent = log.producer({ compression: "lz4" }).sendBatch({ topic: "orders", records });
    // The sender's periodic check closes the open batch of a partition that has no id.
    await expect.poll(() => provide.mock.lastCall?.[0].sequencer.batchCount).toBe(2);
    provide.mockRestore();
    await sent;
    const { batches } = cluster.partition("orders", 0);
    expect(batches.map((batch) => compressionTypeOf(batch, 0))).toEqual(["lz4", "lz4"]);
  });

  test("uses Kafka's partition for a key", async () => {
    const producer = log.producer();
    const results = await producer.sendBatch({
      topic: "orders",
      records: ["21", "foobar", "abc"].map((key) => ({ key, value: null })),
    });
    expect(results.map(({ partition }) => partition)).toEqual([0, 0, 1]);
  });

  test.each<[string, AppendFate]>([
    ["an answer is lost", "store-and-break"],
    ["a connection breaks", "break"],
  ])("stores every record once and in order when %s", async (_name, fate) => {
    let count = 0;
    cluster.fateOf = () => (++count % 4 === 2 ? fate : "store");
    const producer = log.producer({ maxBatchBytes: 400 });
    for (const value of numbers(300))
      await producer.enqueue({ topic: "orders", partition: 0, value });
    await producer.flush();
    expect(stored(0)).toEqual(numbers(300));
    expect(count).toBeGreaterThan(10);
  });

  test("follows the leader, keeping order", async () => {
    const producer = log.producer({ maxBatchBytes: 400 });
    for (const value of numbers(300)) {
      await producer.enqueue({ topic: "orders", partition: 0, value });
      if (Number(value) % 50 === 25) {
        cluster.moveLeader("orders", 0, (Number(value) / 25) % 4 === 1 ? 2 : 1);
        await new Promise((resolve) => setImmediate(resolve));
      }
    }
    await producer.flush();
    expect(stored(0)).toEqual(numbers(300));
  });

  test("finds the new leader when the old one dies", async () => {
    const producer = log.producer({ maxBatchBytes: 400 });
    await producer.send({ topic: "orders", partition: 0, value: "first" });
    await cluster.broker(1).stop();
    cluster.moveLeader("orders", 0, 2);
    const result = await producer.send({ topic: "orders", partition: 0, value: "second" });
    expect(result.offset).toBe(1n);
  });

  test("refreshes the leader when it does not answer", async () => {
    cluster.fateOf = ({ brokerId }) => (brokerId === 1 ? "store-without-answer" : "store");
    const producer = log.producer();
    const sent = producer.send({ topic: "orders", partition: 0, value: "x" });
    await delay(300);
    cluster.moveLeader("orders", 0, 2);
    expect((await sent).offset).toBe(0n);
    expect(stored(0)).toEqual(["x"]);
  });

  test("refreshes the topic before it refuses an unknown partition", async () => {
    const producer = log.producer();
    await producer.send({ topic: "orders", partition: 0, value: "before" });
    cluster.addPartition("orders");
    const { partition } = await producer.send({ topic: "orders", partition: 2, value: "new" });
    expect(partition).toBe(2);
    cluster.addPartition("orders");
    const records = [{ value: "first" }];
    await producer.append({ topic: "orders", partition: 3, records, expectedOffset: 0n });
    expect([stored(2), stored(3)]).toEqual([["new"], ["first"]]);
    for (const unknown of [4, -1, 0.5]) {
      await expect(
        producer.send({ topic: "orders", partition: unknown, value: "nowhere" }),
      ).rejects.toMatchObject({
        code: "UNKNOWN_TOPIC_OR_PARTITION",
        message: expect.stringContaining("partitions 0 to 3"),
      });
    }
  });

  test("gives up a record that the broker refuses, and sends the others", async () => {
    const producer = log.producer();
    const huge = producer.send({ topic: "orders", partition: 0, value: new Uint8Array(2 << 20) });
    const next = producer.send({ topic: "orders", partition: 0, value: "next" });
    await expect(huge).rejects.toMatchObject({ code: "MESSAGE_TOO_LARGE" });
    expect((await next).offset).toBe(0n);
    expect((await producer.send({ topic: "orders", partition: 0, value: "last" })).offset).toBe(1n);
  });

  test.each(["none", "gzip", "lz4"] as const)(
    "stores together what the topic takes one by one, compressed with %s",
    async (compression) => {
      cluster.partition("orders", 0).maxMessageBytes = 2_000;
      const producer = log.producer({ compression });
      const values = numbers(500).map((value) => value + randomBytes(200).toString("hex"));
      const large = randomBytes(2_000).toString("hex");
      const sends = [...values, large, "last"].map((value) =>
        producer.send({ topic: "orders", partition: 0, value }),
      );
      const refused = { code: "MESSAGE_TOO_LARGE", outcomeUnknown: false };
      await expect(sends[values.length]).rejects.toMatchObject(refused);
      await Promise.all(sends.toSpliced(values.length, 1));
      expect(stored(0)).toEqual([...values, "last"]);
      await producer.flush();
      expect(producer.bufferedBytes).toBe(0);
    },
  );

  test.each([
    ["the topic's metadata", undefined],
    ["memory", 1_024],
  ])("keeps the order of lists that wait for %s", async (_name, maxBufferBytes) => {
    const producer = log.producer(maxBufferBytes === undefined ? {} : { maxBufferBytes });
    const values = numbers(900);
    const sends = [0, 300, 600].map((from) => {
      const records = values.slice(from, from + 300).map((value) => ({ partition: 0, value }));
      return producer.sendBatch({ topic: "orders", records });
    });
    void producer.enqueue({ topic: "orders", partition: 0, value: "last" });
    await producer.flush();
    expect(stored(0)).toEqual([...values, "last"]);
    const offsets = (await Promise.all(sends)).flat().map(({ offset }) => String(offset));
    expect(offsets).toEqual(values);
  });

  test("stores a record whose getter sends another one as it was given", async () => {
    const producer = log.producer();
    await producer.send({ topic: "orders", partition: 1, value: "known" });
    const inner = { topic: "orders", partition: 1, value: Buffer.from("inner"), timestamp: 5 };
    const headers = {
      get trace(): string {
        void producer.enqueue(inner);
        return "t";
      },
    };
    await producer.send({ topic: "orders", partition: 0, value: Buffer.from("outer"), headers });
    await producer.flush();
    expect([stored(0), stored(1)]).toEqual([["outer"], ["known", "inner"]]);
    const [batch = new Uint8Array()] = cluster.partition("orders", 0).batches;
    expect([...decodeBatch(batch)].map(({ timestampMs }) => timestampMs)).not.toEqual([5]);
  });

  test("refuses records beyond its buffer memory with BUFFER_FULL", async () => {
    cluster.fateOf = () => "drop";
    const producer = log.producer({ maxBufferBytes: 10_000, maxBlockMs: 200 });
    const value = new Uint8Array(1000);
    await producer.enqueue({ topic: "orders", partition: 0, value });
    await new Promise((resolve) => setImmediate(resolve));
    let backpressure: void | Promise<void> = undefined;
    let count = 0;
    for (; backpressure === undefined && count < 100; count++) {
      backpressure = producer.enqueue({ topic: "orders", partition: 0, value });
    }
    expect(count).toBeLessThan(12);
    await expect(backpressure).rejects.toMatchObject({ code: "BUFFER_FULL" });
    expect(producer.bufferedBytes).toBeLessThan(12_000);
  });

  test("flush rejects with the first failure of a record that was not awaited", async () => {
    const producer = log.producer();
    await producer.enqueue({ topic: "orders", partition: 0, value: new Uint8Array(2 << 20) });
    await expect(producer.flush()).rejects.toMatchObject({ code: "MESSAGE_TOO_LARGE" });
    await producer.flush();
    expect(stored(0)).toEqual([]);
  });

  test("gives up after the delivery timeout", async () => {
    cluster.fateOf = () => "break";
    const producer = log.producer({ deliveryTimeoutMs: 600 });
    await expect(
      producer.send({ topic: "orders", partition: 0, value: "x" }),
    ).rejects.toMatchObject({ code: "REQUEST_TIMED_OUT" });
  });

  test.each(["gzip", "lz4", "zstd"] as const)("compresses with %s", async (compression) => {
    const producer = log.producer({ compression });
    for (const value of numbers(2000)) {
      await producer.enqueue({ topic: "orders", partition: 0, value: value.padStart(50, "0") });
    }
    await producer.flush();
    expect(stored(0).map(Number)).toEqual(numbers(2000).map(Number));
    const bytes = cluster.partition("orders", 0).batches.reduce((sum, b) => sum + b.length, 0);
    expect(bytes).toBeLessThan(50_000);
  });

  test("appends only where the partition ends", async () => {
    const producer = log.producer();
    const append = (value: string, expectedOffset: bigint) =>
      producer.append({ topic: "orders", partition: 0, records: [{ value }], expectedOffset });
    expect((await append("a", 0n)).offset).toBe(0n);
    await expect(append("b", 5n)).rejects.toMatchObject({ code: "WRONG_EXPECTED_OFFSET" });
    expect((await append("c", 1n)).offset).toBe(1n);
    cluster.fateOf = () => {
      cluster.fateOf = () => "store";
      return "store-and-break";
    };
    expect((await append("d", 2n)).offset).toBe(2n);
    expect(stored(0)).toEqual(["a", "c", "d"]);
  });

  test("lingers for more records, unless flush is called", async () => {
    const producer = log.producer({ lingerMs: 150 });
    await producer.send({ topic: "orders", partition: 0, value: "warm" });
    const startMs = machineClock.monotonicMs();
    await producer.send({ topic: "orders", partition: 0, value: "lingers" });
    expect(machineClock.monotonicMs() - startMs).toBeGreaterThan(120);
    // The stepped time ends before this linger does, so only the flush can send the record.
    const patient = log.producer({ lingerMs: 60_000 });
    await patient.enqueue({ topic: "orders", partition: 0, value: "flushed" });
    await patient.flush();
    expect(stored(0)).toEqual(["warm", "lingers", "flushed"]);
  });

  test("gives records up for a topic that was deleted", async () => {
    const producer = log.producer();
    await producer.send({ topic: "orders", partition: 0, value: "x" });
    cluster.topics.delete("orders");
    cluster.version++;
    await expect(
      producer.send({ topic: "orders", partition: 0, value: "y" }),
    ).rejects.toMatchObject({
      code: "UNKNOWN_TOPIC_OR_PARTITION",
      message: expect.stringContaining("not stored within 5000 ms"),
    });
  });

  test("writes texts of any length and script", async () => {
    const producer = log.producer();
    const texts = ["", "a", "ä€😀".repeat(60), "x".repeat(70_000), "\ud800", "€".repeat(20_000)];
    const records = texts.flatMap((text) => [{ partition: 0, key: text, value: text }]);
    await producer.sendBatch({ topic: "orders", records });
    expect(stored(0)).toEqual(texts.map((text) => Buffer.from(text).toString()));
  });

  test("uses the given serdes", async () => {
    const producer = log.producer({ key: string, value: json<{ n: number }>() });
    await producer.send({ topic: "orders", partition: 0, key: "k", value: { n: 1 } });
    await producer.send({ topic: "orders", partition: 0, key: null, value: null });
    expect(stored(0)).toEqual(['{"n":1}', ""]);
    const circular: { n: number; self?: unknown } = { n: 1 };
    circular.self = circular;
    await expect(
      producer.send({ topic: "orders", partition: 0, value: circular }),
    ).rejects.toMatchObject({ code: "SERDE_FAILED" });
  });

  test("refuses idempotence without acks all", () => {
    expect(() => log.producer({ idempotent: true, acks: "leader" })).toThrow("acks");
  });

  test("names an unknown topic", async () => {
    await expect(log.producer().send({ topic: "nope", value: "x" })).rejects.toMatchObject({
      code: "UNKNOWN_TOPIC_OR_PARTITION",
    });
  });

  test("close is bounded when no broker answers", async () => {
    const producer = log.producer();
    await producer.send({ topic: "orders", partition: 0, value: "x" });
    await cluster.stop();
    const lost = producer.send({ topic: "orders", partition: 0, value: "y" });
    lost.catch(() => {});
    // This comes before the default timeout.
    const late = delay(9_000).then(() => "late");
    expect(await Promise.race([producer.close({ timeoutMs: 300 }), late])).toBeUndefined();
    await expect(lost).rejects.toMatchObject({ code: "CLOSED" });
    expect(() => producer.enqueue({ topic: "orders", value: "z" })).toThrow("closed");
  });

  test("a signal ends a wait", async () => {
    cluster.fateOf = () => "drop";
    const signal = AbortSignal.timeout(100);
    await expect(
      log.producer().send({ topic: "orders", value: "x" }, { signal }),
    ).rejects.toMatchObject({ code: "ABORTED" });
  });
});
