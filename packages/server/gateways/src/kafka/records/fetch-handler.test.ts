import { getEventListeners } from "node:events";
import { postponeTimers } from "@stratalog/base/testing";
import {
  apiVersionsApi,
  fetchApi,
  KAFKA_ERRORS,
  NO_UUID,
  type RequestTo,
} from "@stratalog/kafka-protocol";
import { topicByName } from "@stratalog/metadata";
import { testBatch } from "@stratalog/partition/testing";
import { compressBatch, countBatches } from "@stratalog/record-batch";
import { beforeEach, describe, expect, it, vi } from "vitest";
import { type RunningKafkaPort, startKafkaPort } from "../../testing/running-kafka-port.ts";
import type { KafkaClient } from "../handler.ts";

type Request = RequestTo<typeof fetchApi>;

const { NONE } = KAFKA_ERRORS;

function fetchOf(
  session: readonly [id: number, epoch: number],
  offsets: Readonly<Record<number, number>>,
  rest: Partial<Request> = {},
): Request {
  const partitions = Object.entries(offsets).map(([partition, fetchOffset]) => {
    return { partition: Number(partition), fetchOffset, partitionMaxBytes: 1_000_000 };
  });
  return {
    maxWaitMs: 60_000,
    minBytes: 1,
    sessionId: session[0],
    sessionEpoch: session[1],
    topics: partitions.length === 0 ? [] : [{ topic: "orders", topicId: NO_UUID, partitions }],
    ...rest,
  };
}

async function append(port: RunningKafkaPort, partition: number): Promise<void> {
  const { replica } = port.cluster.harness("orders", partition);
  await replica.produce({ batch: testBatch(), acks: "all", timeoutMs: 1_000 });
}

beforeEach(() => postponeTimers(30_000));

describe("Fetch", () => {
  it("counts each of the batches that a read has joined, and finds zstd among them", async () => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    const { replica, log } = port.cluster.harness("orders", 0);
    log.readMode = "later";
    await append(port, 0);
    const batch = await compressBatch(testBatch({ values: ["z".repeat(1_000)] }), "zstd");
    await replica.produce({ batch, acks: "all", timeoutMs: 1_000 });
    const fetched = vi.spyOn(port.services.metrics, "fetched");
    const fetchIn = async (version: number) =>
      (await client.call(fetchApi, version, fetchOf([0, -1], { 0: 0 }))).responses[0]
        ?.partitions[0];
    const records = (await fetchIn(10))?.records ?? new Uint8Array();
    expect(countBatches([records])).toBe(2);
    expect(fetched.mock.calls).toEqual([[2, records.length]]);
    expect((await fetchIn(9))?.errorCode).toBe(KAFKA_ERRORS.UNSUPPORTED_COMPRESSION_TYPE);
  });

  const refused = [KAFKA_ERRORS.NOT_LEADER_OR_FOLLOWER, -1];

  it.each([
    ["names the leader", false, [NONE, 2]],
    ["names no broker to kafkajs", true, refused],
  ])("%s when a refused fetch with a rack is repeated", async (_, isKafkajs, repeated) => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    if (!isKafkajs) await client.call(apiVersionsApi, 0, {});
    port.cluster.harness("orders", 0).raft.becomeFollower({ leader: 2, truncate: false });
    port.cluster.lead(topicByName(port.cluster.image, "orders").partitions[0].group, 2);
    const answers = [];
    for (const rackId of ["", "", "a", "a", "a"]) {
      const { responses } = await client.call(fetchApi, 11, fetchOf([0, -1], { 0: 0 }, { rackId }));
      const [{ errorCode, preferredReadReplica }] = responses[0].partitions;
      answers.push([errorCode, preferredReadReplica]);
    }
    expect(answers).toEqual([refused, refused, refused, repeated, refused]);
  });

  it.each([
    ["heeds the rack of a client that has asked for versions", { asksVersions: true }, "a"],
    ["heeds the rack in a version that kafkajs lacks", { version: 12 }, "a"],
    ["serves kafkajs as a leader in spite of its rack, and warns once", {}, undefined],
    ["heeds the rack of kafkajs if the broker is set to", { redirectsKafkajs: true }, "a"],
  ])("%s", async (_, { asksVersions, version = 11, redirectsKafkajs }, rack) => {
    await using port = await startKafkaPort({ redirectsKafkajs });
    await append(port, 0);
    const read = vi.spyOn(port.cluster.harness("orders", 0).replica, "read");
    for (const client of [await port.connect(), await port.connect()]) {
      if (asksVersions) await client.call(apiVersionsApi, 0, {});
      await client.call(fetchApi, version, fetchOf([0, -1], { 0: 0 }, { rackId: "a" }));
    }
    expect(read.mock.calls.map(([request]) => request.rack)).toEqual([rack, rack]);
    expect(port.warnings).toHaveLength(rack === undefined ? 1 : 0);
  });

  it("carries a session's changes, and nothing that has not changed", async () => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    await append(port, 0);
    const first = await client.call(fetchApi, 11, fetchOf([0, 0], { 0: 0, 1: 0 }));
    expect(first.errorCode).toBe(NONE);
    expect(first.sessionId).toBeGreaterThan(0);
    expect(first.responses[0]?.partitions.map((one) => one.records?.length === 0)).toEqual([
      false,
      true,
    ]);
    const id = first.sessionId;
    const second = client.call(fetchApi, 11, fetchOf([id, 1], { 0: 1 }));
    await append(port, 1);
    expect((await second).responses[0]?.partitions).toMatchObject([
      { partitionIndex: 1, errorCode: NONE, highWatermark: 1 },
    ]);
    const forgotten = [{ topic: "orders", topicId: NO_UUID, partitions: [1] }];
    const third = client.call(fetchApi, 11, {
      ...fetchOf([id, 2], {}),
      forgottenTopicsData: forgotten,
    });
    await append(port, 1);
    await append(port, 0);
    expect((await third).responses[0]?.partitions).toMatchObject([{ partitionIndex: 0 }]);
  });

  it("refuses a session that is unknown here or out of step", async () => {
    await using port = await startKafkaPort();
    const [client, other] = [await port.connect(), await port.connect()];
    await append(port, 0);
    const { sessionId } = await client.call(fetchApi, 11, fetchOf([0, 0], { 0: 0 }));
    const elsewhere = await other.call(fetchApi, 11, fetchOf([sessionId, 1], {}));
    expect(elsewhere.errorCode).toBe(KAFKA_ERRORS.FETCH_SESSION_ID_NOT_FOUND);
    const skipped = await client.call(fetchApi, 11, fetchOf([sessionId, 2], {}));
    expect(skipped.errorCode).toBe(KAFKA_ERRORS.INVALID_FETCH_SESSION_EPOCH);
  });

  it("lets go of its partitions when the client leaves during the wait", async () => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    const { replica } = port.cluster.harness("orders", 0);
    const stopped = vi.fn<() => void>();
    const listen = replica.onAvailable.bind(replica);
    const listening = vi.spyOn(replica, "onAvailable").mockImplementation((callback) => {
      const stop = listen(callback);
      return () => {
        stopped();
        stop();
      };
    });
    client.send(fetchApi, 11, fetchOf([0, -1], { 0: 0 }));
    await expect.poll(() => listening).toHaveBeenCalled();
    expect(stopped).not.toHaveBeenCalled();
    client[Symbol.dispose]();
    await expect.poll(() => stopped).toHaveBeenCalled();
  });

  it("answers what waits when the broker stops", async () => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    const waiting = client.call(fetchApi, 11, fetchOf([0, -1], { 0: 0 }));
    const { replica } = port.cluster.harness("orders", 0);
    const listening = vi.spyOn(replica, "onAvailable");
    await expect.poll(() => listening).toHaveBeenCalled();
    const stopped = port.port.stop(60_000);
    expect((await waiting).responses[0]?.partitions).toMatchObject([{ errorCode: NONE }]);
    await stopped;
  });

  it("names an unknown topic by the error of its version", async () => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }];
    const topicId = "00000000-0000-4000-8000-0000000000ff";
    const codes = [];
    for (const version of [4, 12, 13]) {
      const topics = [{ topic: "nothing", topicId, partitions }];
      const answer = await client.call(fetchApi, version, { ...fetchOf([0, -1], {}), topics });
      codes.push(answer.responses[0]?.partitions[0]?.errorCode);
    }
    const { UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID } = KAFKA_ERRORS;
    expect(codes).toEqual([
      UNKNOWN_TOPIC_OR_PARTITION,
      UNKNOWN_TOPIC_OR_PARTITION,
      UNKNOWN_TOPIC_ID,
    ]);
  });

  it("answers for a partition without a leader with an error that consumers retry", async () => {
    await using port = await startKafkaPort();
    vi.spyOn(port.cluster, "lookup").mockReturnValue({
      kind: "elsewhere",
      leader: undefined,
      leaderEpoch: undefined,
    });
    const answer = await (await port.connect()).call(fetchApi, 11, fetchOf([0, -1], { 0: 0 }));
    expect(answer.responses[0]?.partitions[0]?.errorCode).toBe(KAFKA_ERRORS.NOT_LEADER_OR_FOLLOWER);
  });

  it("keeps nothing of the sessions that a client has forgotten", async () => {
    await using port = await startKafkaPort();
    const added = vi.spyOn(port.services.clients, "add");
    const client = await port.connect();
    const opening = fetchOf([0, 0], { 0: 0 }, { maxWaitMs: 0 });
    for (let count = 0; count < 5; count++) await client.call(fetchApi, 11, opening);
    const { closed } = added.mock.calls[0]![0] as KafkaClient;
    expect(getEventListeners(closed, "abort")).toHaveLength(1);
  });

  it("has no session of more than 10,000 partitions", async () => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    const most = Object.fromEntries(Array.from({ length: 10_000 }, (_, at) => [at, 0]));
    const { sessionId } = await client.call(fetchApi, 11, fetchOf([0, 0], most));
    expect(sessionId).toBeGreaterThan(0);
    const grown = await client.call(fetchApi, 11, fetchOf([sessionId, 1], { 10_000: 0 }));
    expect(grown.errorCode).toBe(KAFKA_ERRORS.FETCH_SESSION_ID_NOT_FOUND);
    const again = await client.call(fetchApi, 11, fetchOf([0, 0], { ...most, 10_000: 0 }));
    expect([again.errorCode, again.sessionId]).toEqual([NONE, 0]);
  });
});
