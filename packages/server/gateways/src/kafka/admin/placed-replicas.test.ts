import { brokerId } from "@stratalog/base";
import { createPartitionsApi, createTopicsApi, KAFKA_ERRORS } from "@stratalog/kafka-protocol";
import { topicByName } from "@stratalog/metadata";
import { describe, expect, it } from "vitest";
import { startKafkaPort } from "../../testing/running-kafka-port.ts";

const { NONE, INVALID_REQUEST, INVALID_REPLICA_ASSIGNMENT } = KAFKA_ERRORS;

/** A port of a cluster with the brokers 1, 2 and 3, and calls for the topic "placed". */
async function start() {
  const port = await startKafkaPort();
  const client = await port.connect();
  const name = "placed";
  return {
    [Symbol.asyncDispose]: () => port[Symbol.asyncDispose](),
    cluster: port.cluster,
    partitions: () => topicByName(port.cluster.image, name)?.partitions,
    async create(placement: readonly (readonly [number, number[]])[], fields = {}) {
      const assignments = placement.map(([partitionIndex, brokerIds]) => {
        return { partitionIndex, brokerIds };
      });
      const topic = { name, numPartitions: -1, replicationFactor: -1, assignments, configs: [] };
      const request = { topics: [{ ...topic, ...fields }], timeoutMs: 100 };
      return (await client.call(createTopicsApi, 7, request)).topics[0];
    },
    async grow(count: number, placement: readonly number[][]) {
      const assignments = placement.map((brokerIds) => ({ brokerIds }));
      const topics = [{ name, count, assignments }];
      const request = { topics, timeoutMs: 100, validateOnly: false };
      return (await client.call(createPartitionsApi, 3, request)).results[0];
    },
  };
}

describe("replicas that a client names", () => {
  it("are placed by partition index, in the order of their brokers, and pinned", async () => {
    await using admin = await start();
    const created = await admin.create([
      [1, [3, 1]],
      [0, [2, 3]],
    ]);
    expect(created).toMatchObject({ errorCode: NONE, numPartitions: 2, replicationFactor: 2 });
    expect(await admin.grow(3, [[1, 2]])).toMatchObject({ errorCode: NONE });
    const placed = admin.partitions()?.map(({ replicas, isPinned }) => {
      return `${replicas.map((replica) => replica.brokerId).join()} ${isPinned}`;
    });
    expect(placed).toEqual(["2,3 true", "3,1 true", "1,2 true"]);
  });

  it("stay one, when one is named", async () => {
    await using admin = await start();
    await admin.create([[0, [2]]]);
    const topic = topicByName(admin.cluster.image, "placed");
    expect(topic?.replicationFactor).toBe(1);
    expect(topic?.growsWithCluster).not.toBe(true);
  });

  it.each<[string, [number, number[]][]]>([
    ["names no broker", [[0, []]]],
    ["broker 7, which is not in the cluster", [[0, [1, 7]]]],
    ["broker -1, which is not in the cluster", [[0, [-1]]]],
    ["broker 1 twice", [[0, [1, 1]]]],
    [
      "partition 1 names 2 brokers",
      [
        [0, [1]],
        [1, [1, 2]],
      ],
    ],
    ["only brokers that are down", [[0, [3]]]],
    ["each partition from 0 to 0", [[1, [1]]]],
    [
      "each partition from 0 to 1",
      [
        [0, [1]],
        [0, [2]],
      ],
    ],
  ])("are refused: %s", async (words, placement) => {
    await using admin = await start();
    admin.cluster.apply({ type: "broker-fenced", brokerId: brokerId(3), brokerEpoch: 3 });
    expect(await admin.create(placement)).toMatchObject({
      errorCode: INVALID_REPLICA_ASSIGNMENT,
      errorMessage: expect.stringContaining(words),
    });
    expect(admin.partitions()).toBeUndefined();
  });

  it("are refused beside a number of partitions or a factor", async () => {
    await using admin = await start();
    for (const fields of [{ numPartitions: 1 }, { replicationFactor: 1 }]) {
      expect(await admin.create([[0, [1]]], fields)).toMatchObject({ errorCode: INVALID_REQUEST });
    }
  });

  it("must fit the number of new partitions and the topic's factor", async () => {
    await using admin = await start();
    await admin.create([[0, [1]]]);
    for (const placement of [[], [[1], [2]], [[1, 2]]]) {
      const grown = await admin.grow(2, placement);
      expect(grown).toMatchObject({ errorCode: INVALID_REPLICA_ASSIGNMENT });
    }
    expect(admin.partitions()).toHaveLength(1);
  });
});
