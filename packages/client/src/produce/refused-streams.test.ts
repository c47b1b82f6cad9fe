import { CodedError, silentLogger } from "@stratalog/base";
import { ManualTime } from "@stratalog/base/testing";
import { expect, test } from "vitest";
import { manualCluster } from "../testing/manual-cluster.ts";
import { Producer } from "../api/producer.ts";

const ANSWERS: Readonly<Record<string, object>> = {
  initProducerId: { producerId: 1, producerEpoch: 0 },
  getMetadata: {
    clusterId: "c",
    brokerId: 1,
    controllerId: 1,
    version: 1,
    brokers: [{ brokerId: 1, host: "a", port: 1 }],
    topics: [
      {
        name: "t",
        topicId: "t",
        partitions: [{ partition: 0, leaderId: 1, leaderEpoch: 1 }],
        error: null,
      },
    ],
  },
};

test("records whose streams are all refused are retried until the timeout", async () => {
  const time = new ManualTime();
  const said: string[] = [];
  const logger = { ...silentLogger, warn: (_: object, text: string) => void said.push(text) };
  const cluster = manualCluster(time, {
    brokers: ["a:1"],
    answer: (_address, method) => Promise.resolve(ANSWERS[method]),
    logger,
    streamEnd: new CodedError("UNSUPPORTED_VERSION", "HTTP status 404", { outcomeUnknown: true }),
  });
  const producer = new Producer(cluster, { deliveryTimeoutMs: 10_000 });
  const failure = producer.send({ topic: "t", value: "x" }).catch((error: unknown) => error);
  await time.advanceAsync(4_000);
  expect(said).toEqual([expect.stringContaining("HTTP status 404")]);
  await time.advanceAsync(7_000);
  expect(await failure).toMatchObject({ code: "REQUEST_TIMED_OUT", outcomeUnknown: true });
});

test("a record that lingers does not make the producer dial a dead broker over and over", async () => {
  const time = new ManualTime();
  let streamCount = 0;
  const cluster = manualCluster(time, {
    brokers: ["a:1"],
    answer: (_address, method) => Promise.resolve(ANSWERS[method]),
    streamEnd: new CodedError("BROKER_NOT_AVAILABLE", "connection refused"),
    onStream: () => streamCount++,
  });
  const producer = new Producer(cluster, { lingerMs: 1_000 });
  void producer.send({ topic: "t", value: "x" });
  await time.advanceAsync(999);
  expect(streamCount).toBe(0);
  await time.advanceAsync(5);
  expect(streamCount).toBe(1);
});

test.each(["producer id", "stream", "first stream"])(
  "a send names the limit on connections that has refused its %s",
  async (refused) => {
    const time = new ManualTime();
    const said: string[] = [];
    const details = { subcode: "too-many-connections" };
    const refusal = new CodedError("BROKER_NOT_AVAILABLE", "max.connections", { details });
    const hangUp = new CodedError("REQUEST_TIMED_OUT", "the connection ended");
    let writeCount = 0;
    const cluster = manualCluster(time, {
      brokers: ["a:1"],
      answer: async (_address, method) => {
        if (refused === "producer id" && method === "initProducerId") throw refusal;
        return ANSWERS[method];
      },
      logger: { ...silentLogger, warn: (_: object, text: string) => void said.push(text) },
      onWrite: (_request, listener) => {
        const isExplained = refused === "stream" || writeCount++ === 0;
        time.after(200, () => listener.onEnd(isExplained ? refusal : hangUp));
      },
    });
    const producer = new Producer(cluster, { deliveryTimeoutMs: 5_000 });
    const failure = producer.send({ topic: "t", value: "x" }).catch((error: unknown) => error);
    await time.advanceAsync(7_000);
    expect(said).toEqual([expect.stringMatching(/max\.connections.*raise that limit/)]);
    const message = expect.stringContaining("max.connections");
    expect(await failure).toMatchObject({ message, details });
  },
);
