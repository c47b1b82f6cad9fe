import {
  alterReplicaLogDirsApi,
  alterConfigsApi,
  createPartitionsApi,
  createTopicsApi,
  deleteRecordsApi,
  deleteTopicsApi,
  describeClusterApi,
  describeConfigsApi,
  describeLogDirsApi,
  incrementalAlterConfigsApi,
  KAFKA_ERRORS,
  NO_UUID,
  offsetForLeaderEpochApi,
} from "@stratalog/kafka-protocol";
import { topicByName } from "@stratalog/metadata";
import { describe, expect, it } from "vitest";
import { startKafkaPort } from "../../testing/running-kafka-port.ts";

const TOPIC = 2;
const BROKER = 4;
const defaults = { numPartitions: -1, replicationFactor: -1, assignments: [], configs: [] };

describe("topics", () => {
  it("are created with the broker's defaults, and each fails by itself", async () => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    const { topics } = await client.call(createTopicsApi, 7, {
      topics: [
        { ...defaults, name: "new", configs: [{ name: "flush.ms", value: "5" }] },
        { ...defaults, name: "orders" },
        { ...defaults, name: "twice" },
        { ...defaults, name: "twice" },
      ],
    });
    expect(topics.map(({ name, errorCode }) => [name, errorCode])).toEqual([
      ["new", KAFKA_ERRORS.NONE],
      ["orders", KAFKA_ERRORS.TOPIC_ALREADY_EXISTS],
      ["twice", KAFKA_ERRORS.INVALID_REQUEST],
    ]);
    const created = topicByName(port.cluster.image, "new");
    expect(topics[0]).toMatchObject({
      topicId: created?.topicId,
      numPartitions: 1,
      replicationFactor: 3,
    });
    const flush = topics[0]?.configs?.find(({ name }) => name === "flush.ms");
    expect(flush).toMatchObject({ value: "5", configSource: 1 });
    expect(created?.config).toEqual({ "flush.ms": "5" });
  });

  it("are deleted by name, and by id with an error of its own", async () => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    const { topicId = "" } = topicByName(port.cluster.image, "orders") ?? {};
    const unknownId = "00000000-0000-4000-8000-0000000000ff";
    const topics = [
      { name: null, topicId },
      { name: null, topicId: unknownId },
      { name: "nothing", topicId: NO_UUID },
    ];
    const { responses } = await client.call(deleteTopicsApi, 6, { topics, timeoutMs: 1_000 });
    expect(responses).toMatchObject([
      { name: "orders", topicId, errorCode: KAFKA_ERRORS.NONE },
      { name: null, topicId: unknownId, errorCode: KAFKA_ERRORS.UNKNOWN_TOPIC_ID },
      { name: "nothing", errorCode: KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION },
    ]);
  });

  it("are deleted by an id beside an empty name, and never by an id beside a name", async () => {
    await using port = await startKafkaPort();
    await port.cluster.addTopic("mail", 1);
    const client = await port.connect();
    const [orders = "", mail = ""] = ["orders", "mail"].map((name) => {
      return port.cluster.image.topicIds.get(name);
    });
    const errorsOf = async (...topics: { name: string | null; topicId: string }[]) => {
      const { responses } = await client.call(deleteTopicsApi, 6, { topics, timeoutMs: 1_000 });
      return responses.map(({ errorCode }) => errorCode);
    };
    const { NONE, INVALID_REQUEST } = KAFKA_ERRORS;
    expect(
      await errorsOf({ name: "orders", topicId: mail }, { name: null, topicId: NO_UUID }),
    ).toEqual([INVALID_REQUEST, INVALID_REQUEST]);
    expect(port.cluster.image.topics.size).toBe(2);
    expect(await errorsOf({ name: "", topicId: orders }, { name: "", topicId: mail })).toEqual([
      NONE,
      NONE,
    ]);
    expect(port.cluster.image.topics.size).toBe(0);
  });

  it("grow, when they are not only checked", async () => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    const topics = [{ name: "orders", count: 4, assignments: null }];
    for (const [validateOnly, partitionCount] of [
      [true, 2],
      [false, 4],
    ] as const) {
      const request = { topics, timeoutMs: 1_000, validateOnly };
      const { results } = await client.call(createPartitionsApi, 3, request);
      expect(results).toMatchObject([{ name: "orders", errorCode: KAFKA_ERRORS.NONE }]);
      const { partitions = [] } = topicByName(port.cluster.image, "orders") ?? {};
      expect(partitions).toHaveLength(partitionCount);
    }
  });
});

describe("settings", () => {
  const resource = { resourceType: TOPIC, resourceName: "orders" };

  it("of a topic are changed, replaced and described", async () => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    const configs = [{ name: "retention.ms", value: "5", configOperation: 0 }];
    const change = { resources: [{ ...resource, configs }], validateOnly: false };
    const changed = await client.call(incrementalAlterConfigsApi, 1, change);
    expect(changed.responses).toMatchObject([{ ...resource, errorCode: KAFKA_ERRORS.NONE }]);
    const { results } = await client.call(describeConfigsApi, 4, {
      resources: [{ ...resource, configurationKeys: ["retention.ms", "segment.bytes"] }],
      includeSynonyms: true,
      includeDocumentation: true,
    });
    expect(results[0]?.configs).toMatchObject([
      {
        name: "retention.ms",
        value: "5",
        configSource: 1,
        configType: 5,
        synonyms: [{ name: "retention.ms", value: "5", source: 1 }],
        documentation: expect.stringContaining("How long records are kept"),
      },
      {
        name: "segment.bytes",
        configSource: 5,
        synonyms: [{ name: "log.segment.bytes", value: "1073741824", source: 5 }],
      },
    ]);
    const replacement = { resources: [{ ...resource, configs: [] }], validateOnly: false };
    await client.call(alterConfigsApi, 2, replacement);
    expect(topicByName(port.cluster.image, "orders")?.config).toEqual({});
  });

  it("that only Stratalog has stay when a replacement does not name them", async () => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    const replace = async (config: Record<string, string | null>) => {
      const configs = Object.entries(config).map(([name, value]) => ({ name, value }));
      const request = { resources: [{ ...resource, configs }], validateOnly: false };
      const { responses } = await client.call(alterConfigsApi, 2, request);
      expect(responses).toMatchObject([{ errorCode: KAFKA_ERRORS.NONE }]);
      return topicByName(port.cluster.image, "orders")?.config;
    };
    const own = { "index.keys": "true", "message.id.window.ms": "1000", "hold.max.bytes": "-1" };
    const ofKafka3 = {
      "message.format.version": "2.8",
      "message.timestamp.difference.max.ms": "5",
    };
    await replace({ ...own, ...ofKafka3, "segment.ms": "5000" });
    expect(await replace({ "flush.ms": "5" })).toEqual({ ...own, "flush.ms": "5" });
    expect(await replace({ "index.keys": null, "message.id.window.ms": "0" })).toEqual({
      "message.id.window.ms": "0",
      "hold.max.bytes": "-1",
    });
  });

  it("of this broker have Kafka's names, and only a restart changes them", async () => {
    await using port = await startKafkaPort({ autoCreateTopics: true });
    const client = await port.connect();
    const asked = (resourceName: string) => ({
      resourceType: BROKER,
      resourceName,
      configurationKeys: null,
    });
    const { results } = await client.call(describeConfigsApi, 4, {
      resources: [asked("1"), asked("2"), asked("")],
    });
    const { NONE, INVALID_REQUEST } = KAFKA_ERRORS;
    expect(results.map(({ errorCode }) => errorCode)).toEqual([NONE, INVALID_REQUEST, NONE]);
    expect(results[0]?.configs).toContainEqual(
      expect.objectContaining({ name: "num.partitions", value: "4", configSource: 4 }),
    );
    expect(results[0]?.configs).toContainEqual(
      expect.objectContaining({ name: "auto.create.topics.enable", value: "true" }),
    );
    const configs = [{ name: "num.partitions", value: "5", configOperation: 0 }];
    const changed = await client.call(incrementalAlterConfigsApi, 1, {
      resources: [{ resourceType: BROKER, resourceName: "1", configs }],
      validateOnly: false,
    });
    expect(changed.responses[0]?.errorMessage).toContain("configuration file");
  });
});

describe("records", () => {
  it("are deleted up to an offset or the end, and epochs end somewhere", async () => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    const partitions = [
      { partitionIndex: 0, offset: -1 },
      { partitionIndex: 1, offset: 7 },
    ];
    const topics = [{ name: "orders", partitions }];
    const deleted = await client.call(deleteRecordsApi, 2, { topics, timeoutMs: 1_000 });
    expect(deleted.topics[0]?.partitions).toEqual([
      { partitionIndex: 0, lowWatermark: 0, errorCode: KAFKA_ERRORS.NONE },
      { partitionIndex: 1, lowWatermark: -1, errorCode: KAFKA_ERRORS.OFFSET_OUT_OF_RANGE },
    ]);
    const epochs = [1, 9].map((leaderEpoch) => ({ partition: 0, leaderEpoch }));
    const asked = { topics: [{ topic: "orders", partitions: epochs }] };
    const ends = await client.call(offsetForLeaderEpochApi, 4, asked);
    expect(ends.topics[0]?.partitions).toMatchObject([
      { errorCode: KAFKA_ERRORS.NONE, leaderEpoch: 1, endOffset: 0 },
      { errorCode: KAFKA_ERRORS.NONE, leaderEpoch: -1, endOffset: -1 },
    ]);
  });
});

describe("brokers", () => {
  it("are listed with the addresses of this listener, and no controllers beside them", async () => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    const asked = { includeClusterAuthorizedOperations: false };
    const cluster = await client.call(describeClusterApi, 1, asked);
    expect(cluster.brokers.map((broker) => broker.port)).toEqual([9010, 9020, 9030]);
    const controllers = await client.call(describeClusterApi, 1, { ...asked, endpointType: 2 });
    expect(controllers.errorCode).toBe(KAFKA_ERRORS.MISMATCHED_ENDPOINT_TYPE);
  });

  it("tell the size of their replicas on the disk", async () => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    const topics = [{ topic: "orders", partitions: [1] }];
    const { replica } = port.cluster.lookup("orders", 1);
    const status = { ...replica.describe(), sizeBytes: 500, storedBytes: 100 };
    replica.describe = () => status;
    const { results } = await client.call(describeLogDirsApi, 4, { topics });
    expect(results).toMatchObject([
      { logDir: "/data", totalBytes: 1_000, usableBytes: 600, topics: [{ name: "orders" }] },
    ]);
    expect(results[0]?.topics[0]?.partitions).toMatchObject([{ partitionSize: 100 }]);
  });

  it("confirm their data directory as a replica's place, and refuse any other", async () => {
    await using port = await startKafkaPort();
    const client = await port.connect();
    const dirs = ["/data", "/other"].map((path, partition) => ({
      path,
      topics: [{ name: "orders", partitions: [partition] }],
    }));
    const { results } = await client.call(alterReplicaLogDirsApi, 2, { dirs });
    expect(results.flatMap(({ partitions }) => partitions)).toEqual([
      { partitionIndex: 0, errorCode: KAFKA_ERRORS.NONE },
      { partitionIndex: 1, errorCode: KAFKA_ERRORS.LOG_DIR_NOT_FOUND },
    ]);
  });
});
