import { CodedError } from "@stratalog/base";
import { KAFKA_ERRORS, NO_UUID, produceApi } from "@stratalog/kafka-protocol";
import { topicByName } from "@stratalog/metadata";
import { testBatch } from "@stratalog/partition/testing";
import { describe, expect, it, vi } from "vitest";
import { startKafkaPort } from "../../testing/running-kafka-port.ts";
import { startSecuredKafkaPort } from "../../testing/secured-kafka-port.ts";
import {
  ACCEPT,
  type Acknowledged,
  addJobs,
  GAP,
  REJECT,
  RELEASE,
  RENEW,
  SHARE_GROUP,
  WireShareMember,
} from "../../testing/wire-share-member.ts";

const { NONE, INVALID_REQUEST, INVALID_RECORD_STATE } = KAFKA_ERRORS;
const AT_ONCE = { maxWaitMs: 0 };

/** Two members, and `jobCount` jobs in one batch. */
async function startWithJobs(jobCount: number) {
  const port = await startKafkaPort();
  const ann = new WireShareMember(port, await port.connect(), "ann");
  const bob = new WireShareMember(port, await port.connect(), "bob");
  await ann.join();
  if (jobCount > 0) await addJobs(port, ...Array.from({ length: jobCount }, () => ({})));
  const call = {
    principal: { user: "anonymous", credential: { type: "none" }, peer: "", listener: "client" },
    timeoutMs: 5_000,
    signal: new AbortController().signal,
  } as const;
  const name = { name: SHARE_GROUP };
  return {
    ...port,
    ann,
    bob,
    counts: async (topic?: string) =>
      (await port.services.queues.describe({ ...name, topic }, call)).counts,
    peek: async () => {
      return (await port.services.queues.peek(name, { maxJobs: 100, hasRecords: false }, call))
        .jobs;
    },
    limitTo: (topic: string, maxRunning: number) => {
      return port.services.queues.alter({ ...name, topic }, { maxRunning }, call);
    },
    deleteQueue: () => port.services.queues.delete(name, call),
  };
}

function placesOf(topicId: string, numbers: readonly number[]) {
  const partitions = numbers.map((partitionIndex) => ({
    partitionIndex,
    acknowledgementBatches: [],
  }));
  return [{ topicId, partitions }];
}

describe("ShareFetch", () => {
  it("waits for records, and gives each to one member, no more than it asks for", async () => {
    await using port = await startWithJobs(0);
    const waiting = port.ann.fetch({ maxRecords: 2 });
    await addJobs(port, {}, {}, {});
    expect(await waiting).toMatchObject({
      acquired: [[0, 1, 1]],
      acquisitionLockTimeoutMs: 30_000,
    });
    expect((await port.bob.fetch()).acquired).toEqual([[2, 2, 1]]);
    const holders = (await port.peek()).map(({ lock }) => lock?.worker);
    expect(holders).toEqual(["wire/ann", "wire/ann", "wire/bob"]);
  });

  it("keeps to the queue's limits, and goes on as soon as they allow it", async () => {
    await using port = await startWithJobs(0);
    await port.cluster.addTopic("hooks", 1);
    const member = new WireShareMember(port, await port.connect(), "eve", "hooks");
    await member.join("hooks");
    await port.limitTo("hooks", 2);
    const { replica } = port.cluster.harness("hooks", 0);
    const add = () => replica.produce({ batch: testBatch(), acks: "all", timeoutMs: 1_000 });
    await Promise.all(Array.from({ length: 5 }, add));
    await port.counts("hooks");
    expect((await member.fetch()).acquired).toEqual([[0, 1, 1]]);
    expect((await member.fetch(AT_ONCE)).acquired ?? []).toEqual([]);
    const waiting = member.fetch();
    await port.limitTo("hooks", 3);
    expect((await waiting).acquired).toEqual([[2, 2, 1]]);
  });

  it("picks by priority, keeps delayed records back, and lists what it picked by offset", async () => {
    await using port = await startWithJobs(0);
    const later = { "deliver.at": "2400-01-01T00:00Z" };
    await addJobs(port, later, {}, { "deliver.priority": "0" }, { "deliver.priority": "9" });
    expect((await port.ann.fetch({ maxRecords: 2 })).acquired).toEqual([
      [1, 1, 1],
      [3, 3, 1],
    ]);
    expect(await port.counts()).toMatchObject({ delayed: 1, waiting: 1 });
  });

  it("takes nothing for a request that only acknowledges or renews", async () => {
    await using port = await startWithJobs(3);
    await port.ann.fetch({ maxRecords: 2 });
    const accepted = await port.ann.fetch({ maxRecords: 0 }, [0, 0, ACCEPT]);
    const renewed = await port.ann.fetch({ isRenewAck: true }, [1, 1, RENEW]);
    for (const { partition } of [accepted, renewed]) {
      expect(partition).toMatchObject({ acknowledgeErrorCode: NONE, acquiredRecords: [] });
    }
    expect(await port.counts()).toMatchObject({ waiting: 1, locked: 1 });
  });

  it("reads the partitions of its session until they are forgotten", async () => {
    await using port = await startWithJobs(2);
    const { ann } = port;
    await ann.fetch({ maxRecords: 0 });
    expect((await ann.fetch({ topics: [], maxRecords: 1 })).acquired).toEqual([[0, 0, 1]]);
    const forgottenTopicsData = [{ topicId: ann.topicId, partitions: [0] }];
    expect((await ann.fetch({ topics: [], forgottenTopicsData })).responses).toEqual([]);
    expect(await ann.fetch({ shareSessionEpoch: 9 })).toMatchObject({
      errorCode: KAFKA_ERRORS.INVALID_SHARE_SESSION_EPOCH,
    });
  });

  it("has no session of more than 10,000 partitions", async () => {
    await using port = await startWithJobs(0);
    const { ann } = port;
    const topics = placesOf(NO_UUID, [...Array(10_000).keys()]);
    expect((await ann.fetch({ topics, maxRecords: 0 })).errorCode).toBe(NONE);
    expect((await ann.fetch({ maxRecords: 0 })).errorCode).toBe(INVALID_REQUEST);
  });

  it("names the leader of a partition that has moved, and serves the others", async () => {
    await using port = await startWithJobs(1);
    await port.counts();
    port.cluster.harnesses.delete("orders/1");
    port.cluster.lead(topicByName(port.cluster.image, "orders")!.partitions[1]!.group, 2, 7);
    const topics = [...placesOf(port.ann.topicId, [0, 1]), ...placesOf(NO_UUID, [0])];
    const { responses, nodeEndpoints } = await port.ann.fetch({ topics });
    expect(responses.flatMap(({ partitions }) => partitions)).toMatchObject([
      { errorCode: NONE, acquiredRecords: [{ firstOffset: 0 }] },
      {
        errorCode: KAFKA_ERRORS.NOT_LEADER_OR_FOLLOWER,
        currentLeader: { leaderId: 2, leaderEpoch: 7 },
      },
      { errorCode: KAFKA_ERRORS.UNKNOWN_TOPIC_ID },
    ]);
    expect(nodeEndpoints).toEqual([{ nodeId: 2, host: "b2.test", port: 9020, rack: "r2" }]);
  });

  it("finds no records, and no error, on a topic whose queue is missing", async () => {
    await using port = await startWithJobs(2);
    await port.ann.fetch({ maxRecords: 1 });
    await port.deleteQueue();
    expect((await port.ann.fetch(AT_ONCE, [0, 0, ACCEPT])).partition).toMatchObject({
      errorCode: NONE,
      acknowledgeErrorCode: INVALID_RECORD_STATE,
      acquiredRecords: [],
    });
  });

  it("over its quota takes nothing, and its acknowledgements count", async () => {
    await using port = await startSecuredKafkaPort();
    const principal = await port.secured.user("ann", { quota: { fetch: 1_000 } });
    const ann = new WireShareMember(
      port,
      await port.connectAs("ann", "read topic *", "read group *"),
    );
    await ann.join();
    await addJobs(port, {}, {}, {});
    await ann.fetch({ maxRecords: 1 });
    await ann.fetch({ maxRecords: 1 });
    port.services.quotas.charge(principal, "fetch", 100_000);
    expect(await ann.acknowledge([0, 0, ACCEPT])).toBe(NONE);
    const slowed = ann.fetch({}, [1, 1, ACCEPT]);
    await expect.poll(() => port.services.quotas.usage()[0]?.isSlowed).toBe(true);
    port.time.advance(500);
    expect((await slowed).partition).toMatchObject({
      acknowledgeErrorCode: NONE,
      acquiredRecords: [],
    });
  });
});

describe("acknowledgements", () => {
  it("finish, repeat or bury records, and a release counts as a delivery", async () => {
    await using port = await startWithJobs(7);
    await port.ann.fetch();
    const mixed: Acknowledged = [2, 6, GAP, RELEASE, RELEASE, REJECT, RENEW];
    expect(await port.ann.acknowledge([0, 1, ACCEPT], mixed)).toBe(NONE);
    expect((await port.bob.fetch()).acquired).toEqual([[3, 4, 2]]);
    expect(await port.peek()).toMatchObject([
      { offset: 3, failure: { code: "RELEASED" } },
      { offset: 4 },
      { offset: 5, state: "dead", failure: { code: "REJECTED" } },
      { offset: 6, lock: { worker: "wire/ann" } },
    ]);
  });

  it("of another member's records, or of finished ones, are refused", async () => {
    await using port = await startWithJobs(1);
    await port.ann.fetch();
    await port.bob.fetch(AT_ONCE);
    expect(await port.bob.acknowledge([0, 0, ACCEPT])).toBe(INVALID_RECORD_STATE);
    expect(await port.ann.acknowledge([0, 0, ACCEPT])).toBe(NONE);
    expect(await port.ann.acknowledge([0, 0, ACCEPT])).toBe(INVALID_RECORD_STATE);
  });

  it.each<[string, ...Acknowledged[]]>([
    ["overlap", [0, 1, ACCEPT], [1, 2, ACCEPT]],
    ["end before they begin", [0, 0, ACCEPT], [2, 1, ACCEPT]],
    ["lack types", [0, 2, ACCEPT, ACCEPT]],
    ["have an unknown type", [0, 1, ACCEPT, 5]],
  ])("that %s settle nothing", async (_, ...acknowledged) => {
    await using port = await startWithJobs(3);
    await port.ann.fetch();
    expect(await port.ann.acknowledge(...acknowledged)).toBe(INVALID_REQUEST);
    expect((await port.counts()).locked).toBe(3);
  });

  it("count on a new connection, which has no session", async () => {
    await using port = await startWithJobs(3);
    const { ann } = port;
    await ann.fetch();
    ann.client[Symbol.dispose]();
    ann.client = await port.connect();
    expect(await ann.acknowledge([0, 0, ACCEPT])).toBe(NONE);
    expect((await ann.fetch({}, [1, 1, ACCEPT])).errorCode).toBe(
      KAFKA_ERRORS.SHARE_SESSION_NOT_FOUND,
    );
    expect(await port.peek()).toMatchObject([{ offset: 2, state: "locked" }]);
  });

  it.each(["acknowledge", "fetch"])(
    "that close a session by %s give the rest back",
    async (how) => {
      await using port = await startWithJobs(3);
      const { ann, bob } = port;
      await ann.fetch();
      ann.sessionEpoch = -1;
      await (how === "fetch" ? ann.fetch({}, [0, 0, ACCEPT]) : ann.acknowledge([0, 0, ACCEPT]));
      expect((await port.counts()).locked).toBe(0);
      expect((await bob.fetch()).acquired).toEqual([[1, 2, 2]]);
    },
  );
});

it("a full queue refuses a producer with an error that it shows and does not retry", async () => {
  await using port = await startKafkaPort();
  const full = new CodedError("QUEUE_FULL", "the job at offset 7 holds");
  vi.spyOn(port.services.produce, "append").mockRejectedValue(full);
  const topicData = [{ name: "orders", partitionData: [{ index: 0, records: testBatch() }] }];
  const client = await port.connect();
  const { responses } = await client.call(produceApi, 9, { acks: -1, timeoutMs: 5_000, topicData });
  expect(responses[0]?.partitionResponses).toMatchObject([
    { errorCode: KAFKA_ERRORS.POLICY_VIOLATION, errorMessage: full.message },
  ]);
});

it("a fetch of several partitions exceeds its bytes by one record only", async () => {
  await using port = await startWithJobs(1);
  const { ann } = port;
  const { replica } = port.cluster.harness("orders", 1);
  await replica.produce({ batch: testBatch(), acks: "all", timeoutMs: 1_000 });
  const partitions = [0, 1].map((partitionIndex) => {
    return { partitionIndex, acknowledgementBatches: [] };
  });
  const topics = [{ topicId: ann.topicId, partitions }];
  for (const _ of partitions) {
    const { responses } = await ann.fetch({ topics, maxBytes: 10 });
    const acquired = responses[0]?.partitions.flatMap(({ acquiredRecords }) => acquiredRecords);
    expect(acquired).toEqual([{ firstOffset: 0, lastOffset: 0, deliveryCount: 1 }]);
  }
});
