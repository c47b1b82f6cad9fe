import {
  alterPartitionReassignmentsApi,
  KAFKA_ERRORS,
  listPartitionReassignmentsApi,
  metadataApi,
} from "@stratalog/kafka-protocol";
import { topicByName } from "@stratalog/metadata";
import { expect, it } from "vitest";
import { startKafkaPort } from "../../testing/running-kafka-port.ts";

const ALL_TOPICS = {
  topics: null,
  includeClusterAuthorizedOperations: false,
  includeTopicAuthorizedOperations: false,
};

it("a reassignment is begun, listed and cancelled, and its new replica may lead meanwhile", async () => {
  await using port = await startKafkaPort();
  const { cluster } = port;
  cluster.register(4);
  const client = await port.connect();
  const alter = async (replicas: number[] | null) => {
    const topics = [{ name: "orders", partitions: [{ partitionIndex: 0, replicas }] }];
    const { responses } = await client.call(alterPartitionReassignmentsApi, 0, { topics });
    return responses[0]?.partitions[0]?.errorCode;
  };
  const list = async (partition?: number) => {
    const topics =
      partition === undefined ? null : [{ name: "orders", partitionIndexes: [partition] }];
    const answer = await client.call(listPartitionReassignmentsApi, 0, { topics });
    return answer.topics.flatMap(({ partitions }) => partitions);
  };
  const described = async () =>
    (await client.call(metadataApi, 9, ALL_TOPICS)).topics[0]!.partitions[0]!;

  expect(await alter(null)).toBe(KAFKA_ERRORS.NO_REASSIGNMENT_IN_PROGRESS);
  expect(await alter([-1, 1, 2])).toBe(KAFKA_ERRORS.INVALID_REPLICA_ASSIGNMENT);
  expect(await alter([4, 1, 2])).toBe(KAFKA_ERRORS.NONE);
  expect(await alter([4, 1, 3])).toBe(KAFKA_ERRORS.REASSIGNMENT_IN_PROGRESS);
  expect(await list()).toEqual([
    { partitionIndex: 0, replicas: [4, 1, 2, 3], addingReplicas: [4], removingReplicas: [3] },
  ]);
  expect(await list(1)).toEqual([]);

  expect((await described()).replicaNodes).toContain(4);
  expect((await described()).isrNodes).not.toContain(4);
  cluster.lead(topicByName(cluster.image, "orders")!.partitions[0]!.group, 4, 2);
  expect((await described()).isrNodes).toContain(4);

  expect(await alter(null)).toBe(KAFKA_ERRORS.NONE);
  expect(await list(0)).toMatchObject([{ addingReplicas: [], removingReplicas: [4] }]);
});
