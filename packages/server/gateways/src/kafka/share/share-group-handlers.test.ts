import { brokerId } from "@stratalog/base";
import {
  alterShareGroupOffsetsApi,
  apiVersionsApi,
  deleteGroupsApi,
  deleteShareGroupOffsetsApi,
  describeConfigsApi,
  describeShareGroupOffsetsApi,
  incrementalAlterConfigsApi,
  KAFKA_ERRORS,
  listGroupsApi,
  shareGroupDescribeApi,
} from "@stratalog/kafka-protocol";
import { queuesNamed } from "@stratalog/metadata";
import { grantsOf } from "@stratalog/services/testing";
import { describe, expect, it, vi } from "vitest";
import { startKafkaPort } from "../../testing/running-kafka-port.ts";
import { startSecuredKafkaPort } from "../../testing/secured-kafka-port.ts";
import {
  ACCEPT,
  addJobs,
  REJECT,
  SHARE_GROUP as groupId,
  WireShareMember,
} from "../../testing/wire-share-member.ts";
import { RESOURCE } from "../admin/setting-codes.ts";

const { NONE, INVALID_REQUEST, INVALID_CONFIG, NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND } = KAFKA_ERRORS;
const LEAVE = { memberEpoch: -1 };
const LOCK = "share.record.lock.duration.ms";
const ATTEMPTS = "share.delivery.count.limit";

async function start() {
  const port = await startKafkaPort();
  const client = await port.connect();
  const resource = { resourceType: RESOURCE.group, resourceName: groupId };
  return {
    ...port,
    client,
    ann: new WireShareMember(port, client),
    queues: () => queuesNamed(port.cluster.image, groupId).map(({ queue }) => queue),
    /** Null resets a setting. */
    set: async (values: Record<string, string | null>) => {
      const configs = Object.entries(values).map(([name, value]) => {
        return { name, value, configOperation: value === null ? 1 : 0 };
      });
      const request = { resources: [{ ...resource, configs }], validateOnly: false };
      return (await client.call(incrementalAlterConfigsApi, 1, request)).responses[0];
    },
    setting: async (name: string) => {
      const resources = [{ ...resource, configurationKeys: [name] }];
      return (await client.call(describeConfigsApi, 4, { resources })).results[0]?.configs[0]
        ?.value;
    },
    describe: async () => {
      const request = { groupIds: [groupId], includeAuthorizedOperations: false };
      return (await client.call(shareGroupDescribeApi, 1, request)).groups[0];
    },
    offsets: async () => {
      const groups = [{ groupId, topics: null }];
      const answer = await client.call(describeShareGroupOffsetsApi, 1, { groups });
      return answer.groups[0]?.topics[0]?.partitions.map(({ startOffset, lag }) => [
        startOffset,
        lag,
      ]);
    },
    reset: async (startOffset: number) => {
      const topics = [{ topicName: "orders", partitions: [{ partitionIndex: 0, startOffset }] }];
      const answer = await client.call(alterShareGroupOffsetsApi, 0, { groupId, topics });
      return answer.errorCode || answer.responses[0]?.partitions[0]?.errorCode;
    },
    delete: async () => {
      return (await client.call(deleteGroupsApi, 2, { groupsNames: [groupId] })).results[0]
        ?.errorCode;
    },
  };
}

describe("a member of a share group", () => {
  it("gets all partitions, and its join makes a queue that holds nothing", async () => {
    await using port = await start();
    const { ann } = port;
    expect(await ann.join()).toMatchObject({
      heartbeatIntervalMs: 5_000,
      assignment: { topicPartitions: [{ topicId: ann.topicId, partitions: [0, 1] }] },
    });
    expect(port.queues()).toMatchObject([{ from: "latest", holdsRecords: false, backoffMs: 0 }]);
    expect(await ann.heartbeat()).toMatchObject({ memberEpoch: 1, assignment: null });
  });

  it("gets a topic that is created later, from its first record, also after a lost answer", async () => {
    await using port = await start();
    const { ann } = port;
    expect((await ann.join("later")).assignment).toEqual({ topicPartitions: [] });
    await port.cluster.addTopic("later", 1);
    const assigned = { assignment: { topicPartitions: [{ partitions: [0] }] } };
    expect(await ann.heartbeat()).toMatchObject(assigned);
    expect(await ann.heartbeat({ memberEpoch: 1 })).toMatchObject(assigned);
    expect(port.queues()).toMatchObject([{ from: "earliest" }]);
  });

  it("is taken over by a new coordinator, which asks for its topics once", async () => {
    await using port = await start();
    const { ann } = port;
    port.coordinator.coordinator = brokerId(2);
    expect((await ann.join()).errorCode).toBe(KAFKA_ERRORS.NOT_COORDINATOR);
    port.coordinator.coordinator = brokerId(1);
    expect((await ann.heartbeat({ memberEpoch: 7 })).errorCode).toBe(KAFKA_ERRORS.NOT_COORDINATOR);
    expect((await ann.heartbeat({ memberEpoch: 7 })).errorCode).toBe(
      KAFKA_ERRORS.UNKNOWN_MEMBER_ID,
    );
    const full = await ann.heartbeat({ memberEpoch: 7, subscribedTopicNames: ["orders"] });
    expect(full).toMatchObject({ errorCode: NONE, memberEpoch: 8 });
  });

  it("gets its other topics when one name is invalid, and the log has that name", async () => {
    await using port = await start();
    const { ann } = port;
    expect(await ann.join(" post", "orders", "", "x".repeat(300))).toMatchObject({
      errorCode: NONE,
      assignment: { topicPartitions: [{ topicId: ann.topicId }] },
    });
    expect(port.warnings).toMatchObject([{ reason: expect.stringContaining('" post"') }]);
  });

  it("is told why a compacted topic has no queue", async () => {
    await using port = await start();
    const config = { "cleanup.policy": "compact" };
    port.cluster.apply({
      type: "topic-config-changed",
      topicId: port.ann.topicId as never,
      config,
    });
    const reason = expect.stringContaining("orders is compacted");
    expect(await port.ann.join()).toMatchObject({
      errorCode: INVALID_REQUEST,
      errorMessage: reason,
    });
    expect(port.warnings).toMatchObject([{ reason }]);
  });

  it.each([
    { memberId: "", subscribedTopicNames: ["orders"] },
    { memberId: "m".repeat(65), subscribedTopicNames: ["orders"] },
    { memberEpoch: -2 },
    { subscribedTopicNames: null },
    { subscribedTopicNames: Array<string>(1_001).fill("orders") },
  ])("is refused for a malformed heartbeat (%#)", async (fields) => {
    await using port = await start();
    expect((await port.ann.heartbeat(fields)).errorCode).toBe(INVALID_REQUEST);
    expect(port.queues()).toEqual([]);
  });

  it("needs to read each of its topics, also a missing one, at every heartbeat", async () => {
    await using port = await startSecuredKafkaPort();
    const client = await port.connectAs("ann", "read group *", "read topic orders");
    const ann = new WireShareMember(port, client);
    const denied = KAFKA_ERRORS.TOPIC_AUTHORIZATION_FAILED;
    expect((await ann.join("orders", "hidden")).errorCode).toBe(denied);
    expect(queuesNamed(port.cluster.image, groupId)).toEqual([]);
    expect((await ann.join()).errorCode).toBe(NONE);
    await port.secured.user("ann", { revoked: grantsOf("read topic orders") });
    expect((await ann.heartbeat()).errorCode).toBe(denied);
  });

  it("finds the features of share groups and transactions", async () => {
    await using port = await startKafkaPort();
    const ann = new WireShareMember(port, await port.connect());
    const software = { clientSoftwareName: "wire", clientSoftwareVersion: "1" };
    const features = async () =>
      (await ann.client.call(apiVersionsApi, 4, software)).finalizedFeatures;
    expect(await features()).toMatchObject([
      { name: "share.version", maxVersionLevel: 1 },
      { name: "transaction.version", maxVersionLevel: 2 },
    ]);
  });
});

describe("a share group", () => {
  it("is listed and described by its coordinator, also when its members have left", async () => {
    await using port = await start();
    const list = async () =>
      (await port.client.call(listGroupsApi, 5, { typesFilter: ["Share"] })).groups;
    expect((await port.describe())?.errorCode).toBe(GROUP_ID_NOT_FOUND);
    await port.ann.join();
    expect(await list()).toEqual([
      { groupId, protocolType: "share", groupType: "share", groupState: "Stable" },
    ]);
    expect((await port.describe())?.members).toMatchObject([
      {
        memberId: "ann",
        clientId: "wire",
        assignment: { topicPartitions: [{ topicName: "orders" }] },
      },
    ]);
    await port.ann.heartbeat(LEAVE);
    expect(await port.describe()).toMatchObject({ groupState: "Empty", members: [] });
    port.coordinator.coordinator = brokerId(2);
    expect(await list()).toEqual([]);
  });

  it("has a lag of the records that are neither done nor dead", async () => {
    await using port = await start();
    await port.ann.join();
    await addJobs(port, {}, {}, {}, {}, {});
    await port.ann.fetch({ maxRecords: 4 });
    await port.ann.acknowledge([0, 1, ACCEPT, REJECT], [3, 3, ACCEPT]);
    expect(await port.offsets()).toEqual([
      [2, 2],
      [0, 0],
    ]);
  });

  it("is reset or deleted only without members and without jobs in hand", async () => {
    await using port = await start();
    const { ann } = port;
    await ann.join();
    await addJobs(port, {});
    expect([await port.reset(0), await port.delete()]).toEqual([NON_EMPTY_GROUP, NON_EMPTY_GROUP]);
    await ann.fetch();
    await ann.heartbeat(LEAVE);
    expect([await port.reset(0), await port.delete()]).toEqual([NON_EMPTY_GROUP, NON_EMPTY_GROUP]);
    await ann.acknowledge([0, 0, ACCEPT]);
    expect(await port.reset(0)).toBe(NONE);
    expect((await port.offsets())?.[0]).toEqual([0, 1]);
    expect(await port.delete()).toBe(NONE);
    expect(port.queues()).toEqual([]);
  });

  it("is made by a reset, and loses a topic with its offsets", async () => {
    await using port = await start();
    await addJobs(port, {}, {}, {});
    expect(await port.reset(1)).toBe(NONE);
    expect((await port.offsets())?.[0]).toEqual([1, 2]);
    const topics = [{ topicName: "orders" }, { topicName: "nothing" }];
    const { responses } = await port.client.call(deleteShareGroupOffsetsApi, 0, {
      groupId,
      topics,
    });
    expect(responses.map(({ errorCode }) => errorCode)).toEqual([
      NONE,
      KAFKA_ERRORS.UNKNOWN_TOPIC_OR_PARTITION,
    ]);
    expect(port.queues()).toEqual([]);
  });

  it("is not deleted while a consumer group has its name, and neither is that", async () => {
    await using port = await start();
    await port.reset(0);
    const listed = [{ groupId, state: "empty", memberCount: 0 }];
    vi.spyOn(port.coordinator, "listGroups").mockResolvedValue(listed);
    const deleteGroup = vi.spyOn(port.coordinator, "deleteGroup");
    expect(await port.delete()).toBe(INVALID_REQUEST);
    expect([port.queues().length, deleteGroup.mock.calls]).toEqual([1, []]);
  });
});

describe("the settings of a share group", () => {
  it("hold for the queue that a join makes, and change it later", async () => {
    await using port = await start();
    const heartbeats = { "share.heartbeat.interval.ms": "700" };
    await port.set({ "share.auto.offset.reset": "earliest", [LOCK]: "9000", ...heartbeats });
    expect((await port.ann.join()).heartbeatIntervalMs).toBe(700);
    expect(port.queues()).toMatchObject([{ from: "earliest", lockMs: 9_000, attempts: 5 }]);
    await port.set({ [ATTEMPTS]: "2", [LOCK]: null });
    expect(port.queues()).toMatchObject([{ lockMs: 30_000, attempts: 2 }]);
  });

  it.each([
    ["latest", "earliest"],
    ["earliest", "latest"],
  ])("hold when the coordinator still sees %s for %s", async (old, from) => {
    await using port = await start();
    const { cluster } = port;
    await port.set({ "share.auto.offset.reset": old });
    vi.spyOn(cluster, "submit").mockImplementationOnce((command) => {
      const settings = { "share.auto.offset.reset": from };
      cluster.apply({ type: "settings-changed", owner: "group", name: groupId, settings });
      return cluster.submit(command);
    });
    await port.ann.join();
    expect(port.queues()).toMatchObject([{ from }]);
  });

  it("show and reset what was set on the queue itself", async () => {
    await using port = await start();
    await port.ann.join();
    const address = { topicId: port.ann.topicId as never, number: 1 };
    await port.cluster.submit({ type: "alter-queue", ...address, changes: { attempts: 8 } });
    expect(await port.setting(ATTEMPTS)).toBe("8");
    await port.set({ [ATTEMPTS]: null });
    expect(port.queues()).toMatchObject([{ attempts: 5 }]);
  });

  it.each([
    ["share.auto.offset.reset", "by_duration:PT1H", "--reset-offsets --by-duration"],
    ["share.renew.acknowledge.enable", "false", "may renew"],
    ["share.partition.max.record.locks", "100", "has no setting"],
    ["share.session.timeout.ms", "5000", "must be larger than"],
    [LOCK, "10", "from 1000"],
  ])("refuse %s=%s with a reason", async (name, value, reason) => {
    await using port = await start();
    expect(await port.set({ [name]: value })).toMatchObject({
      errorCode: INVALID_CONFIG,
      errorMessage: expect.stringContaining(reason),
    });
  });
});
