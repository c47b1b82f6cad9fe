import { brokerId } from "@stratalog/base";
import {
  describeClusterApi,
  findCoordinatorApi,
  KAFKA_ERRORS,
  metadataApi,
  NO_UUID,
  type RequestOf,
} from "@stratalog/kafka-protocol";
import { topicByName } from "@stratalog/metadata";
import { describe, expect, it, vi } from "vitest";
import { type RunningKafkaPort, startKafkaPort } from "../../testing/running-kafka-port.ts";

const UNKNOWN_ID = "99999999-0000-4000-8000-000000000001";

async function ask(
  port: RunningKafkaPort,
  topics: RequestOf<typeof metadataApi>["topics"],
  version = 12,
) {
  const flags = {
    includeClusterAuthorizedOperations: false,
    includeTopicAuthorizedOperations: false,
  };
  return (await port.connect()).call(metadataApi, version, { ...flags, topics });
}

describe("the topics of a request", () => {
  it.each([null, "", "another"])("are found by their ids when the name is %j", async (name) => {
    await using port = await startKafkaPort({ autoCreateTopics: true });
    const { topicId } = topicByName(port.cluster.image, "orders")!;
    const { topics } = await ask(port, [
      { topicId, name },
      { topicId: UNKNOWN_ID, name },
      { topicId, name },
    ]);
    expect(topics).toMatchObject([
      { name: "orders", topicId, errorCode: KAFKA_ERRORS.NONE },
      { name: null, topicId: UNKNOWN_ID, errorCode: KAFKA_ERRORS.UNKNOWN_TOPIC_ID },
    ]);
  });

  it("get an error for an unknown id also in a version whose answer needs a name", async () => {
    await using port = await startKafkaPort();
    const { topics } = await ask(port, [{ topicId: UNKNOWN_ID, name: null }], 10);
    expect(topics).toMatchObject([{ name: "", errorCode: KAFKA_ERRORS.UNKNOWN_TOPIC_ID }]);
  });

  it("get an error each when they have neither a name nor an id", async () => {
    await using port = await startKafkaPort();
    const { topics } = await ask(port, [
      { topicId: NO_UUID, name: "" },
      { topicId: NO_UUID, name: null },
    ]);
    expect(topics.map(({ errorCode }) => errorCode)).toEqual([
      KAFKA_ERRORS.INVALID_TOPIC,
      KAFKA_ERRORS.UNKNOWN_TOPIC_ID,
    ]);
  });

  it("are all for a null list, and none for an empty one except in version 0", async () => {
    await using port = await startKafkaPort();
    expect((await ask(port, null)).topics).toMatchObject([{ name: "orders" }]);
    expect((await ask(port, [])).topics).toEqual([]);
    expect((await ask(port, [], 0)).topics).toMatchObject([{ name: "orders" }]);
  });
});

describe("the replicas of a partition", () => {
  it("are in sync unless they lag, and offline when they are damaged", async () => {
    await using port = await startKafkaPort();
    const described = async () => {
      const { isrNodes, offlineReplicas } = (await ask(port, null)).topics[0]!.partitions[0]!;
      return [isrNodes.toSorted((a, b) => a - b), offlineReplicas];
    };
    expect(await described()).toEqual([[1, 2, 3], []]);
    port.cluster.lagging = [3];
    expect(await described()).toEqual([[1, 2], []]);
    port.cluster.damaged = [2];
    expect(await described()).toEqual([[1], [2]]);
  });
});

it("a new partition names its expected leader, unless no majority can elect one", async () => {
  await using port = await startKafkaPort();
  const { cluster } = port;
  cluster.elects = "by-hand";
  await cluster.submit({
    type: "create-topic",
    topicId: UNKNOWN_ID,
    name: "new",
    partitionCount: 1,
  });
  const { group, replicas } = topicByName(cluster.image, "new")!.partitions[0]!;
  const [first, second, third] = replicas.map((replica) => replica.brokerId);
  const described = async () =>
    (await ask(port, null)).topics.find(({ name }) => name === "new")!.partitions[0];
  cluster.lagging = [1, 2, 3];
  const expected = { errorCode: KAFKA_ERRORS.NONE, leaderEpoch: -1 };
  expect(await described()).toMatchObject({ ...expected, leaderId: first, isrNodes: [first] });
  cluster.disconnected = [first];
  expect(await described()).toMatchObject({ ...expected, leaderId: second });
  cluster.disconnected = [first, second];
  expect(await described()).toMatchObject({ errorCode: KAFKA_ERRORS.LEADER_NOT_AVAILABLE });
  cluster.disconnected = [];
  cluster.lead(group, third, 2);
  expect(await described()).toMatchObject({ leaderId: third, leaderEpoch: 2 });
});

it("a request that names a new topic is answered with the winner of its election", async () => {
  await using port = await startKafkaPort();
  const { cluster } = port;
  cluster.elects = "by-hand";
  await cluster.submit({
    type: "create-topic",
    topicId: UNKNOWN_ID,
    name: "new",
    partitionCount: 1,
  });
  const { group, replicas } = topicByName(cluster.image, "new")!.partitions[0]!;
  const winner = replicas[2]!.brokerId;
  const waiting = vi.spyOn(port.services.cluster, "awaitFirstLeaders");
  const answer = ask(port, [{ name: "new", topicId: NO_UUID }]);
  await expect.poll(() => waiting).toHaveBeenCalled();
  cluster.lead(group, winner, 2);
  expect((await answer).topics[0]?.partitions).toMatchObject([
    { leaderId: winner, leaderEpoch: 2 },
  ]);
});

describe("a fenced broker", () => {
  async function withFenced(id: number) {
    const port = await startKafkaPort();
    port.cluster.apply({ type: "broker-fenced", brokerId: brokerId(id), brokerEpoch: id });
    return port;
  }

  async function listed(port: RunningKafkaPort) {
    const { brokers, topics } = await ask(port, null);
    const client = await port.connect();
    const request = { includeClusterAuthorizedOperations: false };
    const described = await client.call(describeClusterApi, 0, request);
    const ids = brokers.map(({ nodeId }) => nodeId);
    expect(described.brokers.map((each) => each.brokerId)).toEqual(ids);
    const found = await client.call(findCoordinatorApi, 3, { key: "billing", coordinatorKeys: [] });
    return { ids, leaderId: topics[0]?.partitions[0]?.leaderId, coordinatorId: found.nodeId };
  }

  it("is left out when it leads nothing", async () => {
    await using port = await withFenced(3);
    expect(await listed(port)).toMatchObject({ ids: [1, 2], leaderId: 1 });
  });

  it("is listed while it leads, and neither leads nor coordinates once it is gone", async () => {
    await using port = await withFenced(1);
    expect(await listed(port)).toEqual({ ids: [1, 2, 3], leaderId: 1, coordinatorId: 1 });
    port.cluster.disconnected = [1];
    expect(await listed(port)).toEqual({ ids: [2, 3], leaderId: -1, coordinatorId: -1 });
  });
});
