import {
  KAFKA_ERRORS,
  NO_UUID,
  alterClientQuotasApi,
  alterConfigsApi,
  alterPartitionReassignmentsApi,
  alterUserScramCredentialsApi,
  consumerGroupDescribeApi,
  consumerGroupHeartbeatApi,
  createPartitionsApi,
  createTopicsApi,
  deleteGroupsApi,
  deleteRecordsApi,
  deleteTopicsApi,
  describeClientQuotasApi,
  describeConfigsApi,
  describeGroupsApi,
  describeLogDirsApi,
  describeUserScramCredentialsApi,
  fetchApi,
  findCoordinatorApi,
  heartbeatApi,
  incrementalAlterConfigsApi,
  initProducerIdApi,
  joinGroupApi,
  listOffsetsApi,
  listPartitionReassignmentsApi,
  metadataApi,
  offsetCommitApi,
  offsetDeleteApi,
  offsetFetchApi,
  offsetForLeaderEpochApi,
  produceApi,
} from "@stratalog/kafka-protocol";
import { testBatch } from "@stratalog/partition/testing";
import { fakeKafkaGroups, grantsOf } from "@stratalog/services/testing";
import { expect, it } from "vitest";
import {
  ALL_TOPICS,
  fetchOfOrders,
  startSecuredKafkaPort,
} from "../../testing/secured-kafka-port.ts";
import type { WireClient } from "../../testing/wire-client.ts";

const {
  TOPIC_AUTHORIZATION_FAILED: TOPIC,
  GROUP_AUTHORIZATION_FAILED: GROUP,
  CLUSTER_AUTHORIZATION_FAILED: CLUSTER,
  UNKNOWN_TOPIC_ID,
} = KAFKA_ERRORS;
const name = "orders";
const groupId = "billing";
const timeoutMs = 1_000;
const resource = { resourceType: 2, resourceName: name };
const committed = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: "" }];

/** Every error code in an answer, at any depth. */
function errorsIn(answer: unknown): readonly number[] {
  return [...JSON.stringify(answer).matchAll(/"errorCode":(-?[1-9]\d*)/g)].map(([, code]) =>
    Number(code),
  );
}

function askByName(client: WireClient) {
  const change = { resources: [{ ...resource, configs: [] }], validateOnly: true };
  return Promise.all([
    client.call(metadataApi, 12, { ...ALL_TOPICS, topics: [{ name, topicId: NO_UUID }] }),
    client.call(produceApi, 9, {
      acks: -1,
      timeoutMs,
      topicData: [{ name, partitionData: [{ index: 0, records: testBatch() }] }],
    }),
    client.call(fetchApi, 12, fetchOfOrders()),
    client.call(listOffsetsApi, 7, {
      replicaId: -1,
      isolationLevel: 0,
      topics: [{ name, partitions: [{ partitionIndex: 0, timestamp: -1 }] }],
    }),
    client.call(offsetForLeaderEpochApi, 4, {
      topics: [{ topic: name, partitions: [{ partition: 0, leaderEpoch: 0 }] }],
    }),
    client.call(createTopicsApi, 7, {
      topics: [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
    }),
    client.call(createPartitionsApi, 3, {
      timeoutMs,
      validateOnly: true,
      topics: [{ name, count: 9, assignments: null }],
    }),
    client.call(deleteTopicsApi, 6, {
      timeoutMs,
      topics: [{ name, topicId: NO_UUID }],
      topicNames: [],
    }),
    client.call(deleteRecordsApi, 2, {
      timeoutMs,
      topics: [{ name, partitions: [{ partitionIndex: 0, offset: 0 }] }],
    }),
    client.call(describeConfigsApi, 4, { resources: [{ ...resource, configurationKeys: null }] }),
    client.call(alterConfigsApi, 2, change),
    client.call(incrementalAlterConfigsApi, 1, change),
    client.call(offsetCommitApi, 8, {
      groupId,
      memberId: "",
      topics: [{ name, partitions: committed }],
    }),
    client.call(offsetFetchApi, 7, {
      groupId,
      topics: [{ name, partitionIndexes: [0] }],
      groups: [],
    }),
    client.call(offsetDeleteApi, 0, { groupId, topics: [{ name, partitions: committed }] }),
    client.call(consumerGroupHeartbeatApi, 1, {
      groupId,
      memberId: "m",
      memberEpoch: 0,
      subscribedTopicNames: [name],
    }),
  ]);
}

function askById(client: WireClient, topicId: string) {
  const topics = [{ name: null, topicId }];
  return Promise.all([
    client.call(metadataApi, 12, { ...ALL_TOPICS, topics }),
    client.call(fetchApi, 13, fetchOfOrders(topicId)),
    client.call(deleteTopicsApi, 6, { timeoutMs, topics, topicNames: [] }),
  ]);
}

it("every answer about a hidden topic stays the same when the topic is deleted", async () => {
  await using port = await startSecuredKafkaPort();
  port.coordinator.kafkaGroups = fakeKafkaGroups({ deleteOffsets: async () => [] });
  const client = await port.connectAs("adm", "read group *", "manage group *", "describe cluster");
  const topicId = port.cluster.image.topicIds.get(name)!;
  const ask = async () => ({
    byName: await askByName(client),
    byId: await askById(client, topicId),
    topics: await client.call(metadataApi, 12, ALL_TOPICS),
    directories: await client.call(describeLogDirsApi, 4, { topics: null }),
  });
  const hidden = await ask();
  expect(hidden.byName.map(errorsIn)).toEqual(hidden.byName.map(() => [TOPIC]));
  expect(hidden.byId.map(errorsIn)).toEqual(hidden.byId.map(() => [UNKNOWN_TOPIC_ID]));
  expect(port.services.clients.usersOf(name)).toEqual([]);
  await port.cluster.submit({ type: "delete-topic", name });
  port.cluster.harnesses.clear();
  expect(await ask()).toEqual(hidden);
});

it("groups and the cluster are denied with their own codes", async () => {
  await using port = await startSecuredKafkaPort();
  const client = await port.connectAs("adm");
  const ofGroup = await Promise.all([
    client.call(findCoordinatorApi, 3, { key: groupId, coordinatorKeys: [] }),
    client.call(heartbeatApi, 4, { groupId, generationId: 1, memberId: "m" }),
    client.call(describeGroupsApi, 5, { groups: [groupId] }),
    client.call(consumerGroupDescribeApi, 1, {
      groupIds: [groupId],
      includeAuthorizedOperations: true,
    }),
    client.call(deleteGroupsApi, 2, { groupsNames: [groupId] }),
  ]);
  expect(ofGroup.map(errorsIn)).toEqual(ofGroup.map(() => [GROUP]));
  const ofCluster = await Promise.all([
    client.call(initProducerIdApi, 4, { transactionalId: null, transactionTimeoutMs: 0 }),
    client.call(describeLogDirsApi, 4, { topics: null }),
    client.call(listPartitionReassignmentsApi, 0, {}),
    client.call(alterPartitionReassignmentsApi, 0, { topics: [] }),
    client.call(describeUserScramCredentialsApi, 0, { users: null }),
    client.call(alterUserScramCredentialsApi, 0, {
      deletions: [{ name: "admin", mechanism: 1 }],
      upsertions: [],
    }),
    client.call(describeClientQuotasApi, 1, { components: [], strict: false }),
    client.call(alterClientQuotasApi, 1, {
      entries: [{ entity: [], ops: [] }],
      validateOnly: true,
    }),
  ]);
  expect(ofCluster.map(errorsIn)).toEqual(ofCluster.map(() => [CLUSTER]));
});

it("a producer is shown its operations, and creates no topic by asking for it", async () => {
  await using port = await startSecuredKafkaPort();
  const client = await port.connectAs("adm", "write topic *");
  const topics = [name, "new"].map((name) => ({ name, topicId: NO_UUID }));
  expect(await client.call(metadataApi, 10, { ...ALL_TOPICS, topics })).toMatchObject({
    clusterAuthorizedOperations: 1 << 12,
    topics: [{ topicAuthorizedOperations: (1 << 4) | (1 << 8) | (1 << 10) }, { errorCode: TOPIC }],
  });
});

it("a commit stores the topics that may be read, and all offsets leave out hidden ones", async () => {
  await using port = await startSecuredKafkaPort();
  const stored: string[] = [];
  port.coordinator.kafkaGroups = fakeKafkaGroups({
    commitEach: async ({ offsets }) => {
      stored.push(...offsets.map(({ topic }) => topic));
      return offsets.map((offset) => ({ ...offset, refusal: undefined }));
    },
  });
  const client = await port.connectAs("adm", "read group *", "read topic orders");
  const topics = ["pay", name].map((name) => ({ name, partitions: committed }));
  expect(
    errorsIn(await client.call(offsetCommitApi, 8, { groupId, memberId: "", topics })),
  ).toEqual([TOPIC]);
  expect(stored).toEqual([name]);
  port.coordinator.fetchOffsets = async () =>
    ["pay", name].map((topic) => ({ topic, partition: 0, offset: 1, metadata: "" }));
  expect(
    (await client.call(offsetFetchApi, 7, { groupId, topics: null, groups: [] })).topics,
  ).toMatchObject([{ name }]);
});

it("a member that loses a topic is refused at its next heartbeat, and can still leave", async () => {
  await using port = await startSecuredKafkaPort();
  port.coordinator.kafkaGroups = fakeKafkaGroups({
    subscriptionOf: () => ({ topics: [], pattern: "pay-.*" }),
    poll: async ({ memberId }) => ({
      ok: true,
      memberId,
      memberEpoch: 1,
      heartbeatIntervalMs: 1,
      assigned: undefined,
    }),
  });
  const client = await port.connectAs("adm", "read group *", "read topic pay*");
  const poll = async (memberEpoch: number, subscribedTopicRegex: string | null = null) =>
    errorsIn(
      await client.call(consumerGroupHeartbeatApi, 1, {
        groupId,
        memberId: "m",
        memberEpoch,
        subscribedTopicRegex,
      }),
    );
  expect([await poll(1), await poll(1, "pay-.*|orders")]).toEqual([[], [TOPIC]]);
  await port.secured.user("adm", { revoked: grantsOf("read topic pay*") });
  expect([await poll(1), await poll(-1)]).toEqual([[TOPIC], []]);
});

it("a join that waits is refused when its user loses the group", async () => {
  await using port = await startSecuredKafkaPort();
  port.coordinator.kafkaGroups = fakeKafkaGroups({
    join: (_groupId, _request, signal) =>
      new Promise((_resolve, reject) => {
        signal.addEventListener("abort", () => reject(new Error("aborted")));
        void port.secured.user("adm", { revokesAll: true });
      }),
  });
  const client = await port.connectAs("adm", "read group *");
  const join = {
    groupId,
    memberId: "",
    sessionTimeoutMs: 9_000,
    protocolType: "consumer",
    protocols: [],
  };
  expect((await client.call(joinGroupApi, 9, join)).errorCode).toBe(GROUP);
});
