// A proxy may keep a stream open, and answer pings, although nothing gets through to the broker.
import { CodedError, SeededRandom, silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { messageCodec } from "@stratalog/protocol";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { Cluster } from "../connection/cluster.ts";
import { ClientCallStream } from "../grpc/client-call-stream.ts";
import { WorkLink } from "../queues/worker/work-link.ts";
import { Stratalog } from "./stratalog.ts";

function decoded(name: string, message: object) {
  const codec = messageCodec(name);
  return codec.decode(codec.encode(message));
}

/** A stream that keeps what is written to it, and responds to pings. */
function silentStream(listener) {
  const stream = {
    listener,
    written: [],
    receivedBytes: 0,
    isCancelled: false,
    write: (message) => stream.written.push(message) > 0,
    ping: async () => true,
    end() {},
    cancel() {
      if (stream.isCancelled) return;
      stream.isCancelled = true;
      queueMicrotask(() => listener.onEnd(new CodedError("CLOSED", "cancelled")));
    },
  };
  return stream;
}

/** A client whose broker answers unary calls, and leaves the streams to the test. */
function setUp() {
  const time = new ManualTime();
  const streams = [];
  const broker = { brokerId: 1, host: "b", port: 1 };
  const topics = [{ name: "orders", topicId: "id", partitions: [{ leaderId: 1, leaderEpoch: 1 }] }];
  const answers = {
    getMetadata: decoded("GetMetadataResponse", { brokers: [broker], topics }),
    initProducerId: { producerId: 1, producerEpoch: 0 },
    findCoordinator: broker,
  };
  const connection = {
    call: async (_service, method) => answers[method],
    open: (_service, _method, listener) => streams[streams.push(silentStream(listener)) - 1],
    close() {},
  };
  const transport = { connect: () => connection };
  const random = new SeededRandom(1);
  const environment = { clock: time, timers: time, random, transport, logger: silentLogger };
  const log = new Stratalog(environment, { brokers: ["b:1"] });
  const pass = async (seconds: number, each = () => {}) => {
    for (let second = 0; second < seconds; second++) {
      await time.advanceAsync(1_000);
      each();
    }
  };
  return { log, streams, pass };
}

describe("a consume stream", () => {
  async function waitingReader() {
    const { log, streams, pass } = setUp();
    const assign = [{ topic: "orders", partition: 0, offset: 7 }];
    void log.consumer({ assign }).run({ handler() {} });
    await pass(1);
    const [stream] = streams;
    const subscribed = () => stream.written.flatMap(({ subscribe }) => subscribe?.partitions ?? []);
    const answer = () => {
      const { subscription } = subscribed().at(-1);
      const pushes = [{ subscription, nextOffset: 7, highWatermark: 7 }];
      stream.listener.onMessage(decoded("ConsumeResponse", { pushes }));
    };
    answer();
    return { streams, stream, pass, subscribed, answer };
  }

  it("is probed when it is silent, and kept while the broker answers", async () => {
    const { streams, stream, pass, subscribed, answer } = await waitingReader();
    for (let count = 1; count <= 6; count++) {
      await pass(12);
      expect(subscribed()).toHaveLength(1 + count);
      expect(subscribed().at(-1)).toMatchObject({ subscription: 0, offset: 7 });
      answer();
      expect(stream.written.at(-1)).toEqual({ unsubscribe: { subscriptions: [0] } });
    }
    expect(streams).toHaveLength(1);
  });

  it("is replaced when the probe gets no answer", async () => {
    const { streams, pass } = await waitingReader();
    await pass(55);
    expect(streams.map(({ isCancelled }) => isCancelled)).toEqual([true, false]);
  });

  it("is replaced soon after the probe if it is relayed, and the broker answers a call", async () => {
    const relayed = vi.spyOn(Cluster.prototype, "usesEntry").mockReturnValue(true);
    onTestFinished(() => relayed.mockRestore());
    const { streams, pass } = await waitingReader();
    await pass(17);
    expect(streams.map(({ isCancelled }) => isCancelled)).toEqual([true, false]);
  });

  it("is left alone while a large message trickles in", async () => {
    const { streams, stream, pass, subscribed } = await waitingReader();
    await pass(120, () => stream.receivedBytes++);
    expect([streams.length, subscribed().length]).toEqual([1, 1]);
  });
});

it("a join without an answer is repeated on a new stream", async () => {
  const { log, streams, pass } = setUp();
  void log.consumer({ group: "billing", topics: ["orders"], from: "latest" }).run({ handler() {} });
  await pass(25);
  expect(streams.map(({ isCancelled }) => isCancelled)).toEqual([true, false]);
  expect(streams[1].written).toEqual(streams[0].written);
});

describe("a produce stream that owes an answer", () => {
  it("is probed, and kept while the broker answers that", async () => {
    const { log, streams, pass } = setUp();
    const producer = log.producer({ deliveryTimeoutMs: 40_000 });
    await pass(100, () => {
      producer.send({ topic: "orders", value: "x" }).catch(() => {});
      for (const { appends } of streams[0]?.written.splice(0) ?? []) {
        if (appends[0].batch !== undefined) continue;
        const results = [
          { correlation: appends[0].correlation, error: { code: "INVALID_REQUEST" } },
        ];
        streams[0].listener.onMessage(decoded("ProduceStreamResponse", { results }));
      }
    });
    expect(streams).toHaveLength(1);
  });

  it("is replaced when it stays silent, although each batch times out before that", async () => {
    const { log, streams, pass } = setUp();
    const producer = log.producer({ deliveryTimeoutMs: 5_000 });
    await pass(40, () => void producer.send({ topic: "orders", value: "x" }).catch(() => {}));
    expect(streams.map(({ isCancelled }) => isCancelled)).toEqual([true, false]);
  });
});

it("a work stream without an ask is due for one, even while other brokers have jobs", () => {
  const connection = { open: (_service, _method, listener) => silentStream(listener) };
  const link = new WorkLink({ brokerId: 1, connection }, {}, 10_000, {});
  link.tick(9_000, 9_000);
  expect(link.hasJobs).toBe(false);
  link.tick(1_000, 10_000);
  expect(link.hasJobs).toBe(true);
});

it.each([
  ["is replaced if a cancelled call stays unanswered", false],
  ["is kept if a cancelled call is answered", true],
])("a call stream %s", async (_name, isAnswered) => {
  const time = new ManualTime();
  let stream;
  const channel = { open: (listener) => (stream = silentStream(listener)) };
  const calls = new ClientCallStream({ channel, timers: time, onRefused() {}, onInUse() {} });
  const respond = (message) => stream.listener.onMessage(decoded("CallsResponse", message));
  respond({ greeting: { methods: ["m"], maxCalls: 9 } });
  const call = { method: "m", request: new Uint8Array(), authorization: "" };
  calls.call(call, { timeoutMs: 100 }).catch(() => {});
  await time.advanceAsync(100);
  if (isAnswered) respond({ answers: [{ id: 1 }] });
  await time.advanceAsync(10_000);
  expect(stream.isCancelled).toBe(!isAnswered);
});
