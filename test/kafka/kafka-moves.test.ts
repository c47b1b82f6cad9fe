// What kafka-leader-election and kafka-reassign-partitions ask for, against brokers that really move.
import { randomBytes } from "node:crypto";
import { connect } from "@stratalog/client";
import { WireClient } from "@stratalog/gateways/testing";
import {
  alterPartitionReassignmentsApi,
  createTopicsApi,
  electLeadersApi,
  incrementalAlterConfigsApi,
  KAFKA_ERRORS,
} from "@stratalog/kafka-protocol";
import { afterAll, beforeAll, expect, it } from "vitest";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";

const [TOPIC, BROKER] = [2, 4];
const [SET, RESET] = [0, 1];

let cluster: ProcessCluster;
let client: ReturnType<typeof connect>;
let kafka: WireClient;

beforeAll(async () => {
  const settings = {
    "auto.leader.rebalance.enable": "false",
    "auto.replica.rebalance.enable": "false",
  };
  cluster = await ProcessCluster.start({ brokers: 3, servesKafka: true, settings });
  client = connect({ brokers: cluster.addresses });
  kafka = await WireClient.connect(Number(cluster.kafkaAddresses[0]?.split(":").at(-1)));
});

afterAll(async () => {
  kafka[Symbol.dispose]();
  await client[Symbol.asyncDispose]();
  await cluster[Symbol.asyncDispose]();
});

async function createTopic(name: string, ...placement: readonly number[][]): Promise<void> {
  const assignments = placement.map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds }));
  const topic = { name, numPartitions: -1, replicationFactor: -1, assignments, configs: [] };
  const { topics } = await kafka.call(createTopicsApi, 7, { topics: [topic] });
  expect(topics).toMatchObject([{ errorCode: KAFKA_ERRORS.NONE }]);
}

async function leadersOf(topic: string): Promise<readonly (number | undefined)[]> {
  return (await client.admin().describeTopic(topic)).partitions.map(({ leader }) => leader);
}

it("an election gives partitions to their preferred leader, unless that one is drained", async () => {
  // After the drain, one is led by the broker that is asked and one by another.
  await createTopic("orders", [2, 1], [2, 3]);
  const elect = async () => {
    const topicPartitions = [{ topic: "orders", partitions: [0, 1] }];
    const { replicaElectionResults } = await kafka.call(electLeadersApi, 2, { topicPartitions });
    return replicaElectionResults[0]?.partitionResult.map(({ errorCode }) => errorCode);
  };
  await client.admin().startDrain(2, 600_000);
  await expect.poll(() => leadersOf("orders")).toEqual([1, 3]);
  const { PREFERRED_LEADER_NOT_AVAILABLE: away, ELECTION_NOT_NEEDED: home } = KAFKA_ERRORS;
  await expect.poll(elect).toEqual([away, away]);
  await client.admin().startDrain(2, 1);
  await expect.poll(elect).toEqual([home, home]);
  await expect.poll(() => leadersOf("orders")).toEqual([2, 2]);
});

it("a throttle holds the move that it names, until it is removed", async () => {
  await createTopic("large", [1], [1]);
  await using producer = client.producer();
  for (let count = 0; count < 16; count++) {
    await producer.send({ topic: "large", partition: count % 2, value: randomBytes(512 * 1024) });
  }
  const change = async (
    resourceType: number,
    resourceName: string,
    name: string,
    value?: string,
  ) => {
    const configOperation = value === undefined ? RESET : SET;
    const configs = [{ name, value: value ?? null, configOperation }];
    const request = { resources: [{ resourceType, resourceName, configs }], validateOnly: false };
    const { responses } = await kafka.call(incrementalAlterConfigsApi, 1, request);
    expect(responses).toMatchObject([{ errorCode: KAFKA_ERRORS.NONE }]);
  };
  const move = (partitionIndex: number) => {
    const topics = [{ name: "large", partitions: [{ partitionIndex, replicas: [3] }] }];
    return kafka.call(alterPartitionReassignmentsApi, 0, { topics });
  };
  await change(TOPIC, "large", "follower.replication.throttled.replicas", "0:3");
  await change(BROKER, "3", "follower.replication.throttled.rate", "10");
  await move(0);
  await move(1);
  await expect.poll(() => leadersOf("large")).toEqual([1, 3]);
  await change(BROKER, "3", "follower.replication.throttled.rate");
  await expect.poll(() => leadersOf("large")).toEqual([3, 3]);
});
