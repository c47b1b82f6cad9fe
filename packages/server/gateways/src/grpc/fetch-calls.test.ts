import type { ClientDuplexStream } from "@grpc/grpc-js";
import { decodeUtf8, encodeUtf8 } from "@stratalog/base";
import { DEADLINES, postponeTimers, until } from "@stratalog/base/testing";
import { testBatch } from "@stratalog/partition/testing";
import {
  type ConsumePush,
  type ConsumeRequest,
  type ConsumeResponse,
  callUnary,
  fromWireError,
  type Input,
} from "@stratalog/protocol";
import {
  BatchBuilder,
  compressBatch,
  compressionTypeOf,
  crc32c,
  decodeBatch,
  splitBatches,
} from "@stratalog/record-batch";
import { FOREIGN_BATCHES } from "@stratalog/record-batch/testing";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { type RunningPort, startPort } from "../testing/running-port.ts";

/** A consume stream and what came of it. */
class Consumer {
  readonly stream: ClientDuplexStream<Input<ConsumeRequest>, ConsumeResponse>;
  readonly pushes: ConsumePush[] = [];
  messageCount = 0;
  readonly ended: Promise<unknown>;

  constructor(api: RunningPort) {
    this.stream = api.client("FetchService").consume();
    this.stream.on("data", (message: ConsumeResponse) => {
      this.messageCount++;
      this.pushes.push(...message.pushes);
    });
    this.ended = new Promise((resolve) => {
      this.stream.on("error", resolve);
      this.stream.on("end", () => resolve(undefined));
    });
  }

  send(request: Input<ConsumeRequest>): this {
    this.stream.write(request);
    return this;
  }

  subscribe(subscription: number, partition: number, offset = 0, topic = "orders"): this {
    return this.send({ subscribe: { partitions: [{ subscription, topic, partition, offset }] } });
  }

  values(subscription: number): string[] {
    return this.pushes
      .filter((push) => push.subscription === subscription)
      .flatMap((push) => splitBatches(push.batches))
      .flatMap((batch) => [...decodeBatch(batch)])
      .map((record) => decodeUtf8(record.value ?? new Uint8Array(0)));
  }

  get bytes(): number {
    return this.pushes
      .flatMap((push) => push.batches)
      .reduce((sum, batch) => sum + batch.length, 0);
  }
}

async function append(api: RunningPort, partition: number, ...values: string[]): Promise<void> {
  const { replica } = api.cluster.harness("orders", partition);
  await replica.produce({ batch: testBatch({ values }), acks: "all", timeoutMs: 1_000 });
}

const MIB = 1024 * 1024;

beforeEach(() => postponeTimers(30_000));

describe("consume", () => {
  it("pushes what is there and what comes, from the offset asked for", async () => {
    await using api = await startPort();
    await append(api, 0, "a", "b");
    await append(api, 0, "c");
    const consumer = new Consumer(api).subscribe(1, 0, 2).subscribe(2, 1);
    consumer.send({ credit: { bytes: MIB } });
    await until(() => consumer.pushes.length >= 2);
    expect(consumer.values(1)).toEqual(["c"]);
    await append(api, 1, "later");
    await until(() => consumer.values(2).length === 1);
    const [first] = consumer.pushes.filter((push) => push.subscription === 1);
    expect(first).toMatchObject({ nextOffset: 3, highWatermark: 3, leaderEpoch: 1 });
    // An empty partition sends one push, with its end.
    const empty = consumer.pushes.find((push) => push.subscription === 2);
    expect(empty).toMatchObject({ batches: [], nextOffset: 0, highWatermark: 0, error: null });
    consumer.stream.end();
    expect(await consumer.ended).toBeUndefined();
  });

  it("pushes within the credit, overdrawn by one batch at most", async () => {
    await using api = await startPort();
    const large = "x".repeat(10_000);
    for (let count = 0; count < 20; count++) await append(api, 0, large);
    const consumer = new Consumer(api).subscribe(1, 0);
    consumer.send({ credit: { bytes: 25_000 } });
    await until(() => consumer.bytes >= 20_000);
    await new Promise((resolve) => setTimeout(resolve, 50));
    expect(consumer.bytes).toBeLessThan(25_000 + 10_100);
    const before = consumer.values(1).length;
    consumer.send({ credit: { bytes: 1 } }).send({ credit: { bytes: MIB } });
    await until(() => consumer.values(1).length === 20);
    expect(before).toBeLessThan(5);
    consumer.stream.cancel();
  });

  it("keeps a subscription within its own credit, and serves the others", async () => {
    await using api = await startPort();
    for (const value of ["a", "b", "c"]) await append(api, 0, value);
    await append(api, 1, "other");
    const partitions = [{ subscription: 1, topic: "orders", creditBytes: 1 }];
    const consumer = new Consumer(api).send({ subscribe: { partitions } });
    consumer.send({ credit: { bytes: MIB } });
    await until(() => consumer.pushes.length > 0);
    const grant = (bytes: number) => ({ credit: { subscriptions: [{ subscription: 1, bytes }] } });
    consumer.send(grant(-MIB)).send(grant(MIB)).subscribe(2, 1);
    await until(() => consumer.values(2).length === 1);
    expect(consumer.values(1)).toEqual(["a"]);
    consumer.send(grant(MIB));
    await until(() => consumer.values(1).length === 3);
    consumer.stream.cancel();
  });

  it.each([
    { joinedBatches: true, counts: [3, 1, 1, 1, 2] },
    { joinedBatches: false, counts: [1, 1, 1, 1, 1, 1, 1, 1] },
  ])(
    "pushes elements of $counts batches with joined_batches $joinedBatches",
    async ({ joinedBatches, counts }) => {
      await using api = await startPort();
      const fetched = vi.spyOn(api.metrics, "fetched");
      const large = "x".repeat(20_000);
      const values = ["a", "b", "c", large, "d", large, "e", "f"];
      for (const value of values) await append(api, 0, value);
      const consumer = new Consumer(api).send({ open: { joinedBatches } });
      consumer.subscribe(1, 0).send({ credit: { bytes: MIB } });
      await until(() => consumer.pushes.length === 1);
      expect(consumer.values(1)).toEqual(values);
      expect(consumer.pushes[0]?.batches.map((each) => splitBatches([each]).length)).toEqual(
        counts,
      );
      expect(fetched.mock.calls).toEqual([[values.length, consumer.bytes]]);
      consumer.stream.cancel();
    },
  );

  it.each([
    { joinedBatches: true, counts: [3] },
    { joinedBatches: false, counts: [1, 1, 1] },
  ])(
    "reads elements of $counts batches from disk with joined_batches $joinedBatches",
    async ({ joinedBatches, counts }) => {
      await using api = await startPort();
      const fetched = vi.spyOn(api.metrics, "fetched");
      api.cluster.harness("orders", 0).log.readMode = "later";
      // The stream itself would not join batches of this size, so only the read can.
      for (const letter of "abc") await append(api, 0, letter.repeat(20_000));
      const consumer = new Consumer(api).send({ open: { joinedBatches } });
      consumer.subscribe(1, 0).send({ credit: { bytes: MIB } });
      await until(() => consumer.pushes.length === 1);
      const elements = consumer.pushes.flatMap((push) => push.batches);
      expect(elements.map((each) => splitBatches([each]).length)).toEqual(counts);
      expect(fetched.mock.calls).toEqual([[3, consumer.bytes]]);
      consumer.stream.cancel();
    },
  );

  it.each([
    { readsBlocks: true, sparseBatches: true, getsBlocks: true },
    { readsBlocks: false, sparseBatches: true, getsBlocks: false },
    { readsBlocks: true, sparseBatches: false, getsBlocks: false },
  ])("pushes blocks, and counts their plain size: %o", async (given) => {
    const { readsBlocks, sparseBatches, getsBlocks } = given;
    await using api = await startPort();
    const fetched = vi.spyOn(api.metrics, "fetched");
    for (const letter of "abc") await append(api, 0, letter.repeat(1_000));
    const { log } = api.cluster.harness("orders", 0);
    const bytes = log.frames.at(-1).payload.length;
    const readPlain = log.readBatches.bind(log);
    const compressed = { blocks: [Buffer.from("block")], batchCount: 7 };
    log.readBatches = async (range) => {
      const read = await readPlain(range);
      return range.compressedBelow ? { ...read, batches: [], compressed } : read;
    };
    const codecs = ["CODEC_SNAPPY", "CODEC_LZ4", "CODEC_ZSTD"] as const;
    const consumer = new Consumer(api).send({ open: { codecs, sparseBatches } });
    const partitions = [{ subscription: 1, topic: "orders", readsBlocks }];
    consumer.send({ subscribe: { partitions } }).send({ credit: { bytes: 100 } });
    await until(() => consumer.pushes.length === 1);
    // A second push would precede this refusal, if the first had not spent the credit.
    consumer.subscribe(2, 99);
    await until(() => consumer.pushes.some((push) => push.error !== null));
    const blocksCrc = crc32c(Buffer.from("block"));
    const blocks = { batches: [], blocks: compressed.blocks, plainBytes: bytes, blocksCrc };
    const content = getsBlocks
      ? blocks
      : { batches: [expect.anything()], blocks: [], plainBytes: 0 };
    expect(consumer.pushes).toMatchObject([content, { subscription: 2 }]);
    expect(fetched.mock.calls).toEqual([[getsBlocks ? 7 : 1, bytes]]);
    consumer.stream.cancel();
  });

  it("pauses, resumes, seeks and unsubscribes", async () => {
    await using api = await startPort();
    for (const value of ["a", "b", "c"]) await append(api, 0, value);
    const consumer = new Consumer(api).subscribe(1, 0).send({ pause: { subscriptions: [1, 9] } });
    consumer.send({ credit: { bytes: MIB } }).subscribe(2, 1);
    await until(() => consumer.pushes.some((push) => push.subscription === 2));
    expect(consumer.values(1)).toEqual([]);
    consumer.send({ resume: { subscriptions: [1] } });
    await until(() => consumer.values(1).length === 3);
    consumer.send({ seek: { subscription: 1, offset: 1, generation: 7 } });
    await until(() => consumer.values(1).length === 5);
    const after = consumer.pushes.filter((push) => push.generation === 7);
    expect(after[0]?.nextOffset).toBe(3);
    consumer.send({ unsubscribe: { subscriptions: [1] } }).subscribe(3, 0, 3);
    await until(() => consumer.pushes.some((push) => push.subscription === 3));
    await append(api, 0, "d");
    await until(() => consumer.values(3).length === 1);
    expect(consumer.values(1)).toEqual(["a", "b", "c", "b", "c"]);
    consumer.stream.cancel();
  });

  it("ends one subscription by its error and serves the others", async () => {
    await using api = await startPort();
    await append(api, 0, "a");
    const consumer = new Consumer(api).send({ credit: { bytes: MIB } });
    consumer.subscribe(1, 0, 99).subscribe(2, 5).subscribe(3, 0, 0, "nothing").subscribe(4, 0);
    await until(() => consumer.pushes.length >= 4);
    const errors = consumer.pushes.flatMap(({ subscription, error }) =>
      error === null ? [] : [[subscription, fromWireError(error)] as const],
    );
    const codes = new Map(errors.map(([subscription, error]) => [subscription, error.code]));
    expect(Object.fromEntries(codes)).toEqual({
      1: "OFFSET_OUT_OF_RANGE",
      2: "UNKNOWN_TOPIC_OR_PARTITION",
      3: "UNKNOWN_TOPIC_OR_PARTITION",
    });
    const range = errors.find(([subscription]) => subscription === 1)?.[1].details;
    expect(range).toMatchObject({ logStartOffset: 0, highWatermark: 1 });
    expect(consumer.values(4)).toEqual(["a"]);
    consumer.subscribe(1, 0);
    await until(() => consumer.values(1).length === 1);
    consumer.stream.cancel();
  });

  it("reports a lost leadership to the subscription", async () => {
    await using api = await startPort();
    const consumer = new Consumer(api).send({ credit: { bytes: MIB } }).subscribe(1, 0);
    await until(() => consumer.pushes.length === 1);
    const { raft } = api.cluster.harness("orders", 0);
    raft.becomeFollower({ leader: 2, truncate: false });
    await until(() => consumer.pushes.length === 2);
    expect(consumer.pushes[1]?.error).toMatchObject({
      code: "NOT_LEADER",
      leader: { brokerId: 2, host: "b2.test", port: 9020 },
    });
    consumer.stream.cancel();
  });

  it("takes turns among partitions and keeps to the message size asked for", async () => {
    await using api = await startPort();
    for (let count = 0; count < 10; count++) {
      await append(api, 0, "x".repeat(2_000));
      await append(api, 1, "y".repeat(2_000));
    }
    const consumer = new Consumer(api).send({
      open: { maxMessageBytes: 4_096, maxPartitionBytes: 1_024 },
    });
    consumer
      .subscribe(1, 0)
      .subscribe(2, 1)
      .send({ credit: { bytes: MIB } });
    await until(() => consumer.values(1).length + consumer.values(2).length === 20);
    expect(consumer.messageCount).toBeGreaterThan(5);
    const served = consumer.pushes.slice(0, 4).map((push) => push.subscription);
    expect(new Set(served).size).toBe(2);
    consumer.stream.cancel();
  });

  it("reads from disk without losing order or changes", async () => {
    await using api = await startPort();
    const { log } = api.cluster.harness("orders", 0);
    log.readMode = "later";
    for (let count = 0; count < 30; count++) await append(api, 0, `${count}`);
    const consumer = new Consumer(api).send({ open: { maxPartitionBytes: 1_024 } });
    consumer.subscribe(1, 0).send({ credit: { bytes: MIB } });
    for (let count = 30; count < 60; count++) {
      await append(api, 0, `${count}`);
      if (count % 10 === 0) await new Promise((resolve) => setTimeout(resolve, 1));
    }
    await until(() => consumer.values(1).length >= 60);
    expect(consumer.values(1)).toEqual([...Array(60).keys()].map(String));
    consumer.stream.cancel();
  });

  it.each([
    ["an empty command", {}],
    ["a late open", { open: {} }],
    ["a number in use", { subscribe: { partitions: [{ subscription: 1, topic: "orders" }] } }],
    ["no partitions", { subscribe: { partitions: [] } }],
    ["a negative offset", { seek: { subscription: 1, offset: -1 } }],
    ["a huge change of credit", { credit: { subscriptions: [{ bytes: -(2 ** 32) }] } }],
    ["too many credits", { credit: { subscriptions: Array(10_001).fill({ bytes: 1 }) } }],
  ])("ends the stream at %s", async (_name, request: Input<ConsumeRequest>) => {
    await using api = await startPort();
    const consumer = new Consumer(api).subscribe(1, 0).send(request);
    expect(await consumer.ended).toMatchObject({ code: 3 });
  });

  it.each(FOREIGN_BATCHES)("pushes $name so that each client can read it", async (foreign) => {
    await using api = await startPort();
    const { replica } = api.cluster.harness("orders", 0);
    await replica.produce({ batch: foreign.bytes.slice(), acks: "all", timeoutMs: 1_000 });
    const open = async (request: Input<ConsumeRequest>): Promise<Consumer> => {
      const consumer = new Consumer(api).send(request).send({ credit: { bytes: MIB } });
      consumer.subscribe(1, 0);
      await until(() => consumer.values(1).length > 0);
      consumer.stream.cancel();
      return consumer;
    };
    // A plain gRPC client that names no codecs.
    const old = await open({ credit: { bytes: MIB } });
    const knowing = await open({ open: { codecs: ["CODEC_SNAPPY", "CODEC_LZ4", "CODEC_ZSTD"] } });
    for (const [consumer, compression] of [
      [old, "none"],
      [knowing, foreign.compression],
    ] as const) {
      expect(consumer.values(1)).toEqual(foreign.records.map(({ value }) => value));
      const batches = consumer.pushes.flatMap((push) => push.batches);
      expect(batches.map((batch) => compressionTypeOf(batch, 0))).toEqual([compression]);
    }
  });

  it("does not let a consumer that never reads grow the broker", async () => {
    await using api = await startPort();
    const value = "x".repeat(500_000);
    for (let count = 0; count < 60; count++) await append(api, 0, value);
    const stream = api.client("FetchService").consume();
    stream.once("data", () => stream.pause());
    stream.on("error", () => {});
    stream.write({ open: { maxMessageBytes: 1_024 } });
    stream.write({ subscribe: { partitions: [{ subscription: 1, topic: "orders" }] } });
    stream.write({ credit: { bytes: 64 * MIB } });
    await until(() => api.metrics.fetchedBytes > 0);
    await new Promise((resolve) => setTimeout(resolve, 300));
    // The client's window of 8 MiB and its stream's 16 messages, not the 30 MB that are there.
    expect(api.metrics.fetchedBytes).toBeLessThan(20 * MIB);
    stream.cancel();
  });
});

describe("fetch", () => {
  const options = () => ({ deadlineMs: Date.now() + DEADLINES.testMs });

  it.each(FOREIGN_BATCHES)("gives the records of $name", async ({ bytes, records }) => {
    await using api = await startPort();
    const { replica } = api.cluster.harness("orders", 0);
    await replica.produce({ batch: bytes.slice(), acks: "all", timeoutMs: 1_000 });
    const client = api.client("FetchService");
    const fetched = await callUnary(client.fetch.bind(client), { topic: "orders" }, options());
    expect(fetched.records.map(({ value }) => value && decodeUtf8(value))).toEqual(
      records.map(({ value }) => value),
    );
  });

  it("gives records, decompressed, from the offset asked for", async () => {
    await using api = await startPort();
    const builder = new BatchBuilder();
    for (let count = 0; count < 50; count++) {
      const value = encodeUtf8(`value ${count}`);
      builder.append({ key: encodeUtf8("k"), value, timestampMs: 5 });
    }
    const batch = await compressBatch(builder.build(), "gzip");
    const { replica } = api.cluster.harness("orders", 0);
    await replica.produce({ batch, acks: "all", timeoutMs: 1_000 });
    await append(api, 0, "last");
    const client = api.client("FetchService");
    const fetch = client.fetch.bind(client);
    const all = await callUnary(fetch, { topic: "orders", offset: 48 }, options());
    expect(all.records.map((record) => record.offset)).toEqual([48, 49, 50]);
    expect(all).toMatchObject({ nextOffset: 51, highWatermark: 51 });
    const few = await callUnary(fetch, { topic: "orders", maxRecords: 2 }, options());
    expect(few.records.map((record) => record.offset)).toEqual([0, 1]);
    expect(few.nextOffset).toBe(2);
  });

  it("does not pass over records that are malformed under a right checksum", async () => {
    await using api = await startPort();
    const { replica } = api.cluster.harness("orders", 0);
    const produce = (batch: Uint8Array): Promise<unknown> =>
      replica.produce({ batch, acks: "all", timeoutMs: 1_000 });
    const bad = testBatch({ values: ["a", "b"] });
    // A record whose length exceeds its batch.
    bad[61] = 0x7e;
    new DataView(bad.buffer, bad.byteOffset).setUint32(17, crc32c(bad, 21, bad.length));
    await produce(testBatch({ values: ["good"] }));
    await produce(bad);
    await produce(testBatch({ values: ["after"] }));
    const client = api.client("FetchService");
    const fetch = (offset: number) =>
      callUnary(
        client.fetch.bind(client),
        { topic: "orders", partition: 0, offset },
        { deadlineMs: Date.now() + DEADLINES.testMs },
      );
    expect(await fetch(0)).toMatchObject({ records: [{ offset: 0 }], nextOffset: 1 });
    await expect(fetch(1)).rejects.toMatchObject({
      code: "CORRUPT_BATCH",
      details: { nextOffset: 3 },
    });
    expect(await fetch(3)).toMatchObject({ records: [{ offset: 3 }], nextOffset: 4 });
  });

  it("waits for records, and gives up waiting when the caller does", async () => {
    await using api = await startPort();
    const client = api.client("FetchService");
    const fetch = client.fetch.bind(client);
    const waiting = callUnary(fetch, { topic: "orders", maxWaitMs: 300_000 }, options());
    const { replica } = api.cluster.harness("orders", 0);
    await until(() => replica.describe().fetchWaiterCount === 1);
    await append(api, 0, "a");
    expect((await waiting).records).toHaveLength(1);
    const abort = new AbortController();
    const request = { topic: "orders", offset: 1, maxWaitMs: 300_000 };
    const given = callUnary(fetch, request, { ...options(), signal: abort.signal });
    await until(() => replica.describe().fetchWaiterCount === 1);
    abort.abort();
    await expect(given).rejects.toMatchObject({ code: "ABORTED" });
    await until(() => replica.describe().fetchWaiterCount === 0);
  });

  it.each([
    ["an offset past the end", { topic: "orders", offset: 5 }, "OFFSET_OUT_OF_RANGE"],
    ["a negative offset", { topic: "orders", offset: -1 }, "INVALID_REQUEST"],
    ["too many records", { topic: "orders", maxRecords: 10_001 }, "INVALID_REQUEST"],
    ["too many bytes", { topic: "orders", maxBytes: 2 ** 31 }, "INVALID_REQUEST"],
    ["an unknown partition", { topic: "orders", partition: 2 }, "UNKNOWN_TOPIC_OR_PARTITION"],
    ["another leader epoch", { topic: "orders", leaderEpoch: 0 }, "FENCED_LEADER_EPOCH"],
  ])("refuses %s", async (_name, request, code) => {
    await using api = await startPort();
    const client = api.client("FetchService");
    const call = callUnary(client.fetch.bind(client), request, options());
    await expect(call).rejects.toMatchObject({ code });
  });
});

describe("listOffsets", () => {
  it("answers each query, the failed ones too", async () => {
    await using api = await startPort();
    const { replica } = api.cluster.harness("orders", 0);
    for (const timestampMs of [100, 200]) {
      const batch = testBatch({ timestampMs });
      await replica.produce({ batch, acks: "all", timeoutMs: 1_000 });
    }
    const client = api.client("FetchService");
    const queries = [
      { topic: "orders", earliest: {} },
      { topic: "orders", latest: {} },
      { topic: "orders", timestampMs: 150 },
      { topic: "orders", timestampMs: 500 },
      { topic: "orders", partition: 8, latest: {} },
    ];
    const { answers } = await callUnary(
      client.listOffsets.bind(client),
      { queries },
      { deadlineMs: Date.now() + DEADLINES.testMs },
    );
    expect(answers.map((answer) => answer.offset)).toEqual([0, 2, 1, 2, -1]);
    expect(answers[2]?.timestampMs).toBe(200);
    expect(answers[4]?.error?.code).toBe("UNKNOWN_TOPIC_OR_PARTITION");
    const without = callUnary(
      client.listOffsets.bind(client),
      { queries: [{ topic: "orders" }] },
      { deadlineMs: Date.now() + DEADLINES.testMs },
    );
    await expect(without).rejects.toMatchObject({ code: "INVALID_REQUEST" });
  });
});
