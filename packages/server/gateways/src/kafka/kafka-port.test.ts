import { once } from "node:events";
import { connect } from "node:net";
import { CodedError } from "@stratalog/base";
import { DEADLINES, ManualTime, postponeTimers } from "@stratalog/base/testing";
import {
  apiVersionsApi,
  describeConfigsApi,
  describeGroupsApi,
  fetchApi,
  initProducerIdApi,
  NO_UUID,
  KAFKA_ERRORS,
  MessageWriter,
  metadataApi,
  produceApi,
  writeRequestHeader,
} from "@stratalog/kafka-protocol";
import { testBatch } from "@stratalog/partition/testing";
import { ANONYMOUS } from "@stratalog/services";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { CallMemory } from "../sockets/call-memory.ts";
import { startKafkaPort } from "../testing/running-kafka-port.ts";
import { LINGER_MS } from "./kafka-connection.ts";

const MIB = 1024 * 1024;
const noTopics = {
  topics: [],
  includeClusterAuthorizedOperations: false,
  includeTopicAuthorizedOperations: false,
};
const software = { clientSoftwareName: "wire", clientSoftwareVersion: "1.0" };

function batches(acks: number, ...records: readonly (readonly Uint8Array[] | null)[]) {
  const partitionData = records.map((one) => ({ index: 0, records: one }));
  return { acks, timeoutMs: DEADLINES.requestMs, topicData: [{ name: "orders", partitionData }] };
}

function produceFrame(acks: number): Uint8Array {
  const writer = new MessageWriter();
  const header = { apiKey: produceApi.key, apiVersion: 9, correlationId: 1, clientId: "shop" };
  writeRequestHeader(writer, produceApi, header);
  produceApi.writeRequest(writer, 9, batches(acks, [testBatch()]));
  const length = Buffer.alloc(4);
  length.writeInt32BE(writer.size);
  return Buffer.concat([length, ...writer.finish()]);
}

beforeEach(() => postponeTimers(30_000));

describe("ApiVersions", () => {
  it("is answered in version 0 when it comes in a later version than is known", async () => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    const id = client.send(apiVersionsApi, 4, software);
    expect(id).toBe(1);
    const header = "0012" + "0009" + "00000002" + "0004" + "77697265";
    const unknownBody = "aabbcc";
    client.sendBytes(Buffer.from(`00000011${header}${unknownBody}`, "hex"));
    await expect.poll(() => client.answered).toEqual([1, 2]);
  });

  it("lists what is served, and Produce from 0 because librdkafka compresses only then", async () => {
    await using port = await startKafkaPort();
    const { errorCode, apiKeys } = await (await port.connect()).call(apiVersionsApi, 4, software);
    expect(errorCode).toBe(KAFKA_ERRORS.NONE);
    expect(apiKeys).toContainEqual({ apiKey: produceApi.key, minVersion: 0, maxVersion: 12 });
    expect(apiKeys).toContainEqual({ apiKey: metadataApi.key, minVersion: 0, maxVersion: 12 });
  });
});

it("InitProducerId asks for patience while there is no controller", async () => {
  await using port = await startKafkaPort();
  const failure = new CodedError("CONTROLLER_NOT_AVAILABLE", "an election");
  vi.spyOn(port.services.cluster, "nextProducerId").mockRejectedValue(failure);
  const request = { transactionalId: null, transactionTimeoutMs: 0 };
  const { errorCode } = await (await port.connect()).call(initProducerIdApi, 4, request);
  expect(errorCode).toBe(KAFKA_ERRORS.COORDINATOR_LOAD_IN_PROGRESS);
});

it("what a request names twice is described once", async () => {
  await using port = await startKafkaPort();
  const client = await port.connect();
  const topic = { name: "orders", topicId: NO_UUID };
  const metadata = await client.call(metadataApi, 9, { ...noTopics, topics: [topic, topic] });
  expect(metadata.topics).toHaveLength(1);
  const resource = { resourceType: 2, resourceName: "orders", configurationKeys: null };
  const configs = await client.call(describeConfigsApi, 4, { resources: [resource, resource] });
  expect(configs.results).toHaveLength(1);
  const { groups } = await client.call(describeGroupsApi, 5, { groups: ["a", "a"] });
  expect(groups).toHaveLength(1);
});

describe("a connection", () => {
  it("has batches in flight together, and their answers in the order of the requests", async () => {
    await using port = await startKafkaPort();
    port.cluster.commits = "by-hand";
    const client = await port.connect();
    const { raft, replica } = port.cluster.harness("orders", 0);
    client.send(produceApi, 9, batches(-1, [testBatch()]));
    client.send(produceApi, 9, batches(-1, [testBatch()]));
    client.send(metadataApi, 9, noTopics);
    await expect.poll(() => replica.describe().pendingAppendCount).toBe(2);
    expect(client.answered).toEqual([]);
    raft.commit();
    await expect.poll(() => client.answered).toEqual([1, 2, 3]);
  });

  it("gets no answer to batches without acknowledgement, and ends when one of them fails", async () => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    client.send(produceApi, 9, batches(0, [testBatch()]));
    client.send(metadataApi, 9, noTopics);
    await expect.poll(() => client.answered).toEqual([2]);
    expect(port.cluster.harness("orders", 0).replica.logEndOffset).toBe(1);
    client.send(produceApi, 9, batches(0, null));
    await client.closed;
  });

  it.each([
    ["HTTP", "GET / HTTP/1.1\r\n\r\n", "it sent HTTP"],
    ["TLS", "\x16\x03\x01\x02\x00\x01\x00", "it sent TLS"],
    ["garbage", "\x7f\xff\xff\xff", "2147483647 bytes, and socket.request.max.bytes is 1048576"],
    ["an API that is not served", "\0\0\0\x0a\0\x63\0\0\0\0\0\0\0\0", "it asked for API 99"],
    ["an old version", "\0\0\0\x0a\0\0\0\x02\0\0\0\0\0\0", "it asked for Produce in version 2"],
    ["half a request", "\0\0\0\x0a\0\x03\0\x01\0\0\0\0\0\0", "a request is malformed"],
  ])("ends with one line in the log for %s", async (_what, bytes, reason) => {
    await using port = await startKafkaPort();
    const [stranger, client] = [await port.connect(), await port.connect()];
    stranger.sendBytes(Buffer.from(bytes, "latin1"));
    await stranger.closed;
    expect(port.warnings).toEqual([
      expect.objectContaining({ address: "127.0.0.1", reason: expect.stringContaining(reason) }),
    ]);
    expect((await client.call(metadataApi, 9, noTopics)).brokers).toHaveLength(3);
  });

  it("names its software and the topics that it uses, while it is open", async () => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    const users = () => port.services.cluster.clientsOf("orders", { principal: ANONYMOUS });
    await client.call(apiVersionsApi, 4, software);
    expect(users()).toEqual([]);
    await client.call(produceApi, 9, batches(-1, [testBatch()]));
    const version = { name: "wire", version: "1.0" };
    expect(users()).toMatchObject([{ clientId: "wire", address: "127.0.0.1", software: version }]);
    client[Symbol.dispose]();
    await expect.poll(users).toEqual([]);
  });

  it.each([
    [{ connections: 1 }, /max\.connections$/],
    [{ connectionsPerAddress: 1 }, /max\.connections\.per\.ip$/],
  ])("above the limit %o ends with one line that names the setting", async (limits, setting) => {
    await using port = await startKafkaPort(limits);
    await port.connect();
    for (let count = 0; count < 3; count++) await (await port.connect()).closed;
    expect(port.warnings).toMatchObject([
      { address: "127.0.0.1", reason: expect.stringMatching(setting) },
    ]);
    expect(port.port.refusedConnectionCount).toBe(3);
  });

  it.each(["age", "stop"])(
    "stores batches with acks=0, and no others, that cross its end by %s",
    async (cause) => {
      const time = new ManualTime();
      await using port = await startKafkaPort({ ageMs: 500, time: { clock: time, timers: time } });
      const socket = connect({ host: "127.0.0.1", port: port.number, allowHalfOpen: true });
      onTestFinished(() => void socket.destroy());
      await expect.poll(() => port.port.connectionCount).toBe(1);
      if (cause === "age") time.advance(2_000);
      else void port.port.stop(2 * LINGER_MS);
      await once(socket.resume(), "end");
      for (const acks of [-1, 0, 1, 0]) socket.write(produceFrame(acks));
      const { replica } = port.cluster.harness("orders", 0);
      await expect.poll(() => replica.logEndOffset).toBe(2);
      // This client never ends its side.
      time.advance(LINGER_MS);
      await expect.poll(() => port.port.connectionCount).toBe(0);
      expect(replica.logEndOffset).toBe(2);
    },
  );

  it("ends after its idle time", async () => {
    await using port = await startKafkaPort({ idleMs: 10 });
    await (await port.connect()).closed;
  });

  it("pauses a producer whose batches fill its memory, and does not take it for slow", async () => {
    const callMemory = new CallMemory({
      connectionBytes: MIB,
      totalBytes: 8 * MIB,
      stalledMs: DEADLINES.testMs,
    });
    const guards = vi.spyOn(callMemory, "add");
    await using port = await startKafkaPort({ callMemory });
    port.cluster.commits = "by-hand";
    const client = await port.connect();
    const { raft, replica } = port.cluster.harness("orders", 0);
    const request = batches(-1, [testBatch({ values: ["x".repeat(0.4 * MIB)] })]);
    for (let count = 0; count < 4; count++) client.send(produceApi, 9, request);
    await expect.poll(() => guards.mock.lastCall?.[0].isCrowded).toBe(true);
    expect(guards.mock.lastCall?.[0].stalledMs).toBe(0);
    expect(replica.describe().pendingAppendCount).toBe(2);
    const commitAndCheck = () => {
      raft.commit();
      return client.answered;
    };
    await expect.poll(commitAndCheck).toEqual([1, 2, 3, 4]);
  });

  it("makes no answer while the one before waits for its reader", async () => {
    const callMemory = new CallMemory({
      connectionBytes: 32 * MIB,
      totalBytes: 32 * MIB,
      stalledMs: DEADLINES.testMs,
    });
    const guards = vi.spyOn(callMemory, "add");
    await using port = await startKafkaPort({ callMemory });
    const client = await port.connect();
    await client.call(produceApi, 9, batches(-1, [testBatch({ values: ["x".repeat(MIB / 2)] })]));
    const owedBytes: number[] = [];
    const { replica } = port.cluster.harness("orders", 0);
    const read = replica.read.bind(replica);
    vi.spyOn(replica, "read").mockImplementation((request) => {
      owedBytes.push(guards.mock.lastCall![0].owedBytes);
      return read(request);
    });
    const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: MIB }];
    const topics = [{ topic: "orders", topicId: NO_UUID, partitions }];
    const fetch = () => client.call(fetchApi, 11, { maxWaitMs: 0, minBytes: 1, topics });
    await Promise.all(Array.from({ length: 20 }, fetch));
    expect(Math.max(...owedBytes)).toBeLessThan(MIB);
  });

  it("is served while the producers of other connections have used up the budget", async () => {
    await using port = await startKafkaPort();
    const { budget } = port.services.produce.backpressure;
    budget.take(budget.limitBytes);
    const client = await port.connect();
    for (let count = 0; count < 3; count++) await client.call(metadataApi, 9, noTopics);
    expect(client.answered).toEqual([1, 2, 3]);
  });
});
