import type { ClientDuplexStream } from "@grpc/grpc-js";
import { encodeUtf8 } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import { testBatch } from "@stratalog/partition/testing";
import {
  type AppendResult,
  callUnary,
  fromWireError,
  type Input,
  type ProduceRequest,
  type ProduceStreamRequest,
  type ProduceStreamResponse,
} from "@stratalog/protocol";
import { describe, expect, it } from "vitest";
import { type RunningPort, startPort } from "../testing/running-port.ts";

type Stream = ClientDuplexStream<Input<ProduceStreamRequest>, ProduceStreamResponse>;

const deadlineMs = (): number => Date.now() + DEADLINES.testMs;

/** Results as they come, and the stream's end. */
class Results {
  readonly results: AppendResult[] = [];
  messageCount = 0;
  readonly ended: Promise<unknown>;
  #wake: () => void = () => {};

  constructor(stream: Stream) {
    stream.on("data", (message: ProduceStreamResponse) => {
      this.messageCount++;
      this.results.push(...message.results);
      this.#wake();
    });
    this.ended = new Promise((resolve) => {
      stream.on("error", resolve);
      stream.on("end", () => resolve(undefined));
    });
  }

  async count(count: number): Promise<readonly AppendResult[]> {
    while (this.results.length < count) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    return this.results;
  }
}

function open(api: RunningPort): { stream: Stream; results: Results } {
  const stream = api.client("ProduceService").produceStream();
  return { stream, results: new Results(stream) };
}

describe("produceStream", () => {
  it("appends batches of many partitions and answers each by its correlation", async () => {
    await using api = await startPort();
    const { stream, results } = open(api);
    stream.write({
      appends: [
        { correlation: 1, topic: "orders", partition: 0, batch: testBatch({ values: ["a", "b"] }) },
        { correlation: 2, topic: "orders", partition: 1, batch: testBatch() },
        { correlation: 3, topic: "orders", partition: 0, batch: testBatch(), acks: "ACKS_LEADER" },
      ],
    });
    api.cluster.harness("orders", 0).raft.durable();
    await results.count(2);
    api.cluster.harness("orders", 0).raft.durable();
    const answers = await results.count(3);
    const offsets = new Map(answers.map((answer) => [answer.correlation, answer.baseOffset]));
    expect(Object.fromEntries(offsets)).toEqual({ 1: 0, 2: 0, 3: 2 });
    expect(answers.every((answer) => answer.error === null && answer.leaderEpoch === 1)).toBe(true);
    stream.end();
    expect(await results.ended).toBeUndefined();
  });

  it("answers thousands of batches in order, gathered into few messages", async () => {
    await using api = await startPort();
    const { stream, results } = open(api);
    const total = 4_000;
    for (let start = 0; start < total; start += 100) {
      stream.write({
        appends: Array.from({ length: 100 }, (_, index) => ({
          correlation: start + index,
          topic: "orders",
          partition: 0,
          batch: testBatch(),
        })),
      });
    }
    const answers = await results.count(total);
    expect(answers.map((answer) => answer.correlation)).toEqual([...Array(total).keys()]);
    expect(answers.map((answer) => answer.baseOffset)).toEqual([...Array(total).keys()]);
    expect(results.messageCount).toBeLessThan(total / 10);
    expect(api.services.produce.backpressure.budget.usedBytes).toBe(0);
  });

  it("answers what is wrong with one batch and goes on with the others", async () => {
    await using api = await startPort();
    const { stream, results } = open(api);
    const broken = testBatch();
    broken[30] = (broken[30] ?? 0) ^ 1;
    const magic = testBatch();
    magic[16] = 1;
    const cases = [
      { topic: "orders", batch: broken },
      { topic: "orders", batch: magic },
      { topic: "orders", batch: new Uint8Array(0) },
      { topic: "orders", batch: new Uint8Array(1_048_589) },
      { topic: "orders", partition: 7, batch: testBatch() },
      { topic: "nothing", batch: testBatch() },
      { topic: "../etc", batch: testBatch() },
      { topic: "orders", batch: testBatch(), expectedOffset: 9 },
      { topic: "orders", batch: testBatch(), leaderEpoch: 9 },
      { topic: "orders", batch: testBatch(), timeoutMs: 300_001 },
      { topic: "orders", batch: testBatch(), topicId: "00000000-0000-4000-8000-00000000000f" },
      { topic: "orders", batch: testBatch(), checkMessageIds: true },
      { topic: "orders", batch: testBatch() },
    ];
    stream.write({ appends: cases.map((one, correlation) => ({ ...one, correlation })) });
    const answers = await results.count(cases.length);
    const codes = answers
      .toSorted((a, b) => a.correlation - b.correlation)
      .map((answer) => (answer.error === null ? "OK" : fromWireError(answer.error).code));
    expect(codes).toEqual([
      "CORRUPT_BATCH",
      "CORRUPT_BATCH",
      "CORRUPT_BATCH",
      "MESSAGE_TOO_LARGE",
      "UNKNOWN_TOPIC_OR_PARTITION",
      "UNKNOWN_TOPIC_OR_PARTITION",
      "INVALID_TOPIC",
      "WRONG_EXPECTED_OFFSET",
      "UNKNOWN_LEADER_EPOCH",
      "INVALID_REQUEST",
      "UNKNOWN_TOPIC_OR_PARTITION",
      "INVALID_REQUEST",
      "OK",
    ]);
  });

  it("names the leader with its address on the client's listener", async () => {
    await using api = await startPort();
    api.cluster.elects = "by-hand";
    await api.cluster.submit({
      type: "create-topic",
      topicId: "00000000-0000-4000-8000-0000000000aa" as never,
      name: "far",
      partitionCount: 1,
    });
    const { stream, results } = open(api);
    const append = { correlation: 1, topic: "far", batch: testBatch() };
    stream.write({ appends: [append] });
    const [first] = await results.count(1);
    expect(first?.error?.code).toBe("LEADER_NOT_AVAILABLE");
    for (const topic of api.cluster.image.topics.values()) {
      if (topic.name === "far") api.cluster.lead(topic.partitions[0]!.group, 3, 4);
    }
    stream.write({ appends: [{ ...append, correlation: 2 }] });
    const second = (await results.count(2))[1];
    expect(second?.error).toMatchObject({
      code: "NOT_LEADER",
      leader: { brokerId: 3, leaderEpoch: 4, host: "b3.test", port: 9030 },
    });
  });

  it("reads no further while too many bytes are in flight", async () => {
    await using api = await startPort({ produceInflightBytes: 100_000 });
    api.cluster.commits = "by-hand";
    const { stream, results } = open(api);
    const batch = testBatch({ values: ["x".repeat(50_000)] });
    for (let correlation = 0; correlation < 40; correlation++) {
      stream.write({ appends: [{ correlation, topic: "orders", partition: 0, batch }] });
    }
    const { raft } = api.cluster.harness("orders", 0);
    const produceBudget = api.services.produce.backpressure.budget;
    let highestBytes = 0;
    while (results.results.length < 40) {
      await new Promise((resolve) => setTimeout(resolve, 2));
      highestBytes = Math.max(highestBytes, produceBudget.usedBytes);
      raft.commit();
    }
    expect(highestBytes).toBeGreaterThan(0);
    // The bound may be passed by one message and no more.
    expect(highestBytes).toBeLessThan(100_000 + batch.length + 1);
    expect(results.results.map((answer) => answer.baseOffset)).toEqual([...Array(40).keys()]);
  });

  it("stores a burst for a busy partition without a refusal, and serves the others meanwhile", async () => {
    await using api = await startPort({ produceInflightBytes: 17_000_000 });
    const { raft } = api.cluster.harness("orders", 0);
    const { backpressure } = api.services.produce;
    raft.refusal = "overloaded";
    const append = { topic: "orders", timeoutMs: 300_000 };
    const batch = testBatch({ values: ["x".repeat(1_000_000)] });
    const burst = open(api);
    for (let correlation = 0; correlation < 20; correlation++) {
      burst.stream.write({ appends: [{ ...append, correlation, batch }] });
    }
    while (backpressure.usedBytes < 17 * batch.length && burst.results.messageCount === 0)
      await tick();
    const client = api.client("ProduceService");
    const limits = { deadlineMs: Date.now() + append.timeoutMs };
    const unary = callUnary(client.produce.bind(client), { ...append, records: [{}] }, limits);
    const other = open(api);
    for (const correlation of [1, 2, 3]) {
      other.stream.write({ appends: [{ ...append, correlation, partition: 1, batch }] });
      await other.results.count(correlation);
    }
    // Each batch counts with its objects.
    expect(backpressure.usedBytes).toBe(17 * (batch.length + 2_500));
    raft.refusal = undefined;
    await api.cluster.harness("orders", 0).time.advanceAsync(10);
    expect((await burst.results.count(20)).filter(({ error }) => error !== null)).toEqual([]);
    expect(await unary).toMatchObject({ recordCount: 1 });
  });

  it("reads on for other partitions when a stuck one has used up the budget", async () => {
    await using api = await startPort({ produceInflightBytes: 100_000 });
    api.cluster.commits = "by-hand";
    const [stuck, healthy] = [0, 1].map((partition) => api.cluster.harness("orders", partition));
    const { stream, results } = open(api);
    const batch = testBatch({ values: ["x".repeat(100_000)] });
    for (const [correlation, partition] of [0, 0, 0, 1].entries()) {
      stream.write({ appends: [{ correlation, topic: "orders", partition, batch }] });
    }
    while (stuck.log.nextOffset === 0) await tick();
    // The broker's own disk holds up every partition, so more batches would only take memory.
    stuck.time.advance(600);
    expect(stuck.replica.isStuck).toBe(false);
    stuck.raft.durable();
    stuck.time.advance(600);
    while (healthy.log.nextOffset === 0) await tick();
    healthy.raft.commit();
    expect(await results.count(1)).toMatchObject([{ correlation: 3, error: null }]);
    stuck.raft.commit();
    expect((await results.count(4)).map(({ baseOffset }) => baseOffset)).toEqual([0, 0, 1, 2]);
  });

  it("gives everything back when the client goes away", async () => {
    await using api = await startPort({ produceInflightBytes: 10 });
    api.cluster.commits = "by-hand";
    const { stream, results } = open(api);
    stream.write({ appends: [{ correlation: 1, topic: "orders", batch: testBatch() }] });
    stream.write({ appends: [{ correlation: 2, topic: "orders", batch: testBatch() }] });
    while (api.services.produce.backpressure.budget.usedBytes === 0) await tick();
    stream.cancel();
    await results.ended;
    // The client's call ends before the broker sees the cancellation.
    await expect.poll(() => api.metrics.openStreamCount).toBe(0);
    api.cluster.harness("orders", 0).raft.commit();
    await expect.poll(() => api.services.produce.backpressure.budget.usedBytes).toBe(0);
  });

  it("does not let a small batch keep a large message alive", async () => {
    await using api = await startPort();
    const { stream, results } = open(api);
    const large = testBatch({ values: ["x".repeat(500_000)] });
    stream.write({
      appends: [
        { correlation: 1, topic: "orders", partition: 0, batch: testBatch() },
        { correlation: 2, topic: "orders", partition: 1, batch: large },
      ],
    });
    await results.count(2);
    const kept = [0, 1].map((partition) => {
      const { frames } = api.cluster.harness("orders", partition).log;
      return frames.find((frame) => frame.kind === "data")?.payload.buffer.byteLength;
    });
    // A small copy lies in Node's pool, whose size depends on the release.
    expect(kept[0]).toBeLessThan(large.length / 2);
    // The large one is still a view: nothing was copied.
    expect(kept[1]).toBeGreaterThan(large.length);
  });

  it("ends a stream whose message is not protobuf or empty, and serves the next", async () => {
    await using api = await startPort();
    const first = open(api);
    first.stream.write({ appends: [] });
    expect(await first.results.ended).toMatchObject({ code: 3 });
    const raw = api.client("ProduceService").makeBidiStreamRequest(
      "/stratalog.v1.ProduceService/ProduceStream",
      (bytes: Buffer) => bytes,
      (bytes: Buffer) => bytes,
    );
    const ended = new Promise<Error>((resolve) => {
      raw.on("error", resolve);
    });
    raw.on("data", () => {});
    raw.write(Buffer.from([0x0a, 0xff, 0xff, 0xff]));
    expect((await ended).message).toContain("not protobuf");
    const { stream, results } = open(api);
    stream.write({ appends: [{ correlation: 1, topic: "orders", batch: testBatch() }] });
    expect((await results.count(1))[0]?.error).toBeNull();
  });
});

describe("produce", () => {
  const records = [
    { key: encodeUtf8("k"), value: encodeUtf8("v"), headers: [{ key: "h" }] },
    { timestampMs: 5 },
  ];
  const huge = { value: new Uint8Array(1_100_000) };

  it("appends structured records as one batch", async () => {
    await using api = await startPort();
    const client = api.client("ProduceService");
    const request = { topic: "orders", partition: 1, records };
    const options = { deadlineMs: deadlineMs() };
    const answer = await callUnary(client.produce.bind(client), request, options);
    expect(answer).toMatchObject({ baseOffset: 0, recordCount: 2, leaderEpoch: 1 });
    expect(api.cluster.harness("orders", 1).replica.highWatermark).toBe(2);
  });

  it.each([
    ["no records", { topic: "orders", records: [] }, "INVALID_REQUEST"],
    ["an unknown topic", { topic: "nothing", records }, "UNKNOWN_TOPIC_OR_PARTITION"],
    ["an empty name", { topic: "", records }, "INVALID_TOPIC"],
    ["a huge record", { topic: "orders", records: [huge] }, "MESSAGE_TOO_LARGE"],
    ["a time before 1970", { topic: "orders", records: [{ timestampMs: -5 }] }, "INVALID_REQUEST"],
    ["a negative offset", { topic: "orders", records, expectedOffset: -1 }, "INVALID_REQUEST"],
  ])("refuses %s", async (_name, request, code) => {
    await using api = await startPort();
    const client = api.client("ProduceService");
    const options = { deadlineMs: deadlineMs() };
    const call = callUnary(client.produce.bind(client), request, options);
    await expect(call).rejects.toMatchObject({ code });
  });

  it("is cut off at the client's deadline", async () => {
    await using api = await startPort();
    api.cluster.commits = "by-hand";
    const client = api.client("ProduceService");
    const options = { deadlineMs: Date.now() + 100 };
    const call = callUnary(client.produce.bind(client), { topic: "orders", records }, options);
    await expect(call).rejects.toMatchObject({ code: "REQUEST_TIMED_OUT" });
  });
});

describe("produce with keyed records", () => {
  const keyed = (...keys: string[]) => keys.map((key) => ({ key: encodeUtf8(key) }));

  async function startKeyed() {
    const api = await startPort();
    const client = api.client("ProduceService");
    const produce = (request: Input<ProduceRequest>) =>
      callUnary(
        client.produce.bind(client),
        { topic: "orders", ...request },
        { deadlineMs: deadlineMs() },
      );
    const ends = () => [0, 1].map((at) => api.cluster.harness("orders", at).replica.highWatermark);
    return Object.assign(api, { produce, ends });
  }

  it("stores them in the key's partition, and other records where the caller says", async () => {
    await using api = await startKeyed();
    // Of two partitions, the SDK chooses 1 for "d" and the empty key, and 0 for "a".
    expect(await api.produce({ keyedRecords: keyed("d", "d") })).toMatchObject({
      partition: 1,
      recordCount: 2,
    });
    expect(await api.produce({ keyedRecords: keyed("") })).toMatchObject({ partition: 1 });
    expect(await api.produce({ keyedRecords: keyed("a") })).toMatchObject({ partition: 0 });
    expect(await api.produce({ records: keyed("d") })).toMatchObject({ partition: 0 });
    expect(api.ends()).toEqual([2, 3]);
  });

  it("compares an expected offset with the end of the key's partition", async () => {
    await using api = await startKeyed();
    const request = { keyedRecords: keyed("d"), expectedOffset: 0 };
    await api.produce(request);
    await expect(api.produce(request)).rejects.toMatchObject({ code: "WRONG_EXPECTED_OFFSET" });
  });

  it.each([
    ["keyed_records[1] has another key", { keyedRecords: keyed("a", "b") }],
    ["keyed_records[1] has no key", { keyedRecords: [...keyed(""), {}] }],
    ["set either", { keyedRecords: keyed("d"), partition: 1 }],
    ["set either", { keyedRecords: keyed("d"), records: keyed("d") }],
    ["keyed_records has 10001 items", { keyedRecords: keyed(...Array<string>(10_001).fill("d")) }],
  ])("stores nothing and says: %s", async (words, request) => {
    await using api = await startKeyed();
    const refusal = { code: "INVALID_REQUEST", message: expect.stringContaining(words) };
    await expect(api.produce(request)).rejects.toMatchObject(refusal);
    expect(api.ends()).toEqual([0, 0]);
  });
});

function tick(): Promise<void> {
  return new Promise((resolve) => {
    setTimeout(resolve, 1);
  });
}
