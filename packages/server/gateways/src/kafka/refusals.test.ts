import { ManualTime } from "@stratalog/base/testing";
import {
  alterClientQuotasApi,
  alterPartitionReassignmentsApi,
  alterUserScramCredentialsApi,
  createAclsApi,
  findCoordinatorApi,
  incrementalAlterConfigsApi,
  initProducerIdApi,
  KAFKA_ERRORS,
  produceApi,
} from "@stratalog/kafka-protocol";
import { expect, it } from "vitest";
import { startKafkaPort } from "../testing/running-kafka-port.ts";
import { startSecuredKafkaPort } from "../testing/secured-kafka-port.ts";

it.each([
  [2, "CLUSTER_AUTHORIZATION_FAILED", "share groups"],
  [9, "INVALID_REQUEST", "type 9"],
] as const)(
  "the search for a coordinator of type %i ends with %s",
  async (keyType, error, what) => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    const reason = expect.stringContaining(what);
    expect(await client.call(findCoordinatorApi, 3, { key: "t", keyType })).toMatchObject({
      errorCode: KAFKA_ERRORS[error],
      errorMessage: reason,
    });
    expect(port.warnings).toMatchObject([{ api: "FindCoordinator", address: "127.0.0.1", reason }]);
  },
);

it("a client that retries gets one line, and the next one counts the others", async () => {
  const time = new ManualTime();
  await using port = await startKafkaPort({ time: { clock: time, timers: time } });
  const client = await port.connect();
  const ask = () => client.call(findCoordinatorApi, 3, { key: "t", keyType: 2 });
  for (let count = 0; count < 5; count++) await ask();
  time.advance(10_000);
  await ask();
  expect(port.warnings).toMatchObject([{ others: 0 }, { others: 4 }]);
});

it("refused ACLs and quotas are logged with the user who asked", async () => {
  await using port = await startSecuredKafkaPort();
  const admin = await port.connectAs("admin");
  const pattern = { resourceType: 2, resourceName: "pay", resourcePatternType: 3 };
  const deny = { ...pattern, principal: "User:adm", host: "*", operation: 3, permissionType: 2 };
  await admin.call(createAclsApi, 3, { creations: [deny] });
  const entity = [{ entityType: "client-id", entityName: "shop" }];
  await admin.call(alterClientQuotasApi, 1, {
    entries: [{ entity, ops: [] }],
    validateOnly: false,
  });
  expect(port.warnings).toMatchObject([
    { api: "CreateAcls", user: "admin", reason: expect.stringContaining("deny") },
    { api: "AlterClientQuotas", reason: expect.stringContaining("client ids") },
  ]);
});

it("empty names and lists get Kafka's errors, and a line each", async () => {
  await using port = await startSecuredKafkaPort();
  const admin = await port.connectAs("admin");
  const resources = [{ resourceType: 2, resourceName: "", configs: [] }];
  const topics = [{ name: "orders", partitions: [{ partitionIndex: 0, replicas: [] }] }];
  const deletions = [{ name: "", mechanism: 1 }];
  const { INVALID_REQUEST, INVALID_REPLICA_ASSIGNMENT, UNACCEPTABLE_CREDENTIAL } = KAFKA_ERRORS;
  expect([
    await admin.call(initProducerIdApi, 4, { transactionalId: "", transactionTimeoutMs: 0 }),
    await admin.call(incrementalAlterConfigsApi, 1, { resources, validateOnly: false }),
    await admin.call(alterPartitionReassignmentsApi, 0, { topics }),
    await admin.call(alterUserScramCredentialsApi, 0, { deletions, upsertions: [] }),
  ]).toMatchObject([
    { errorCode: INVALID_REQUEST },
    { responses: [{ errorCode: INVALID_REQUEST }] },
    { responses: [{ partitions: [{ errorCode: INVALID_REPLICA_ASSIGNMENT }] }] },
    { results: [{ errorCode: UNACCEPTABLE_CREDENTIAL }] },
  ]);
  expect(port.warnings).toHaveLength(4);
});

it("a batch that is refused before it reaches its partition gets a line", async () => {
  await using port = await startKafkaPort();
  const client = await port.connect();
  const topicData = [{ name: "orders", partitionData: [{ index: 0, records: null }] }];
  await client.call(produceApi, 9, {
    transactionalId: null,
    acks: -1,
    timeoutMs: 1_000,
    topicData,
  });
  expect(port.warnings).toMatchObject([
    { api: "Produce", reason: expect.stringContaining("orders/0 is refused") },
  ]);
});
