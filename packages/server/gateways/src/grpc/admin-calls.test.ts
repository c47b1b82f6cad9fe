import {
  brokerId,
  CodedError,
  CONTROLLER_GROUP,
  machineTimers,
  type TopicId,
} from "@stratalog/base";
import { DEADLINES, postponeTimers } from "@stratalog/base/testing";
import { callUnary } from "@stratalog/protocol";
import { topicByName } from "@stratalog/metadata";
import { describe, expect, it, onTestFinished } from "vitest";
import { FakeCluster } from "@stratalog/services/testing";
import { startPort } from "../testing/running-port.ts";

const NEW_ID = "00000000-0000-4000-8000-0000000000aa" as TopicId;
const options = () => ({ deadlineMs: Date.now() + DEADLINES.testMs });

describe("the admin service", () => {
  it("creates a topic and describes it as soon as it answers", async () => {
    await using api = await startPort();
    const client = api.client("AdminService");
    const { listenerCount } = api.cluster;
    const create = client.createTopic.bind(client);
    const config = [{ name: "retention.ms", value: "1000" }];
    const request = { name: "new", partitionCount: 3, replicationFactor: 2, config };
    const { topic } = await callUnary(create, request, options());
    expect(topic).toMatchObject({ name: "new", replicationFactor: 2, internal: false });
    expect(topic?.partitions.map((one) => one.replicaIds.length)).toEqual([2, 2, 2]);
    const retention = topic?.config.find((entry) => entry.name === "retention.ms");
    expect(retention).toMatchObject({ value: "1000", source: "CONFIG_SOURCE_TOPIC" });
    const segment = topic?.config.find((entry) => entry.name === "segment.bytes");
    expect(segment).toMatchObject({ value: "1073741824", source: "CONFIG_SOURCE_DEFAULT" });
    const again = callUnary(create, request, options());
    await expect(again).rejects.toMatchObject({ code: "TOPIC_ALREADY_EXISTS" });
    expect(api.cluster.listenerCount).toBe(listenerCount);
  });

  it("answers for a new topic, and for new partitions, once they have leaders", async () => {
    await using api = await startPort();
    api.cluster.elects = "by-hand";
    const client = api.client("AdminService");
    const groups = () => topicByName(api.cluster.image, "new")?.partitions ?? [];
    /** Whether it is not answered, though a later call is. */
    const isOpen = async (call: Promise<unknown>) => {
      const later = callUnary(client.describeCluster.bind(client), {}, options());
      return (await Promise.race([call.then(() => "call"), later.then(() => "later")])) === "later";
    };
    const request = { name: "new", partitionCount: 2 };
    const created = callUnary(client.createTopic.bind(client), request, options());
    await expect.poll(() => groups()).toHaveLength(2);
    api.cluster.lead(groups()[0]!.group, 1);
    expect(await isOpen(created)).toBe(true);
    api.cluster.lead(groups()[1]!.group, 3);
    const { topic } = await created;
    expect(topic?.partitions.map(({ leaderId }) => leaderId)).toEqual([1, 3]);

    const more = { name: "new", partitionCount: 3 };
    const grown = callUnary(client.addPartitions.bind(client), more, options());
    await expect.poll(() => groups()).toHaveLength(3);
    expect(await isOpen(grown)).toBe(true);
    api.cluster.lead(groups()[2]!.group, 2);
    expect((await grown).topic?.partitions[2]?.leaderId).toBe(2);
  });

  it("does not wait for leaders that cannot be, nor past the time of the call", async () => {
    const delays: number[] = [];
    const after = (delayMs: number, task: () => void) => {
      delays.push(delayMs);
      return machineTimers.after(delayMs, task);
    };
    await using api = await startPort({
      requestTimeoutMs: 100,
      timers: { ...machineTimers, after },
    });
    api.cluster.elects = "by-hand";
    const client = api.client("AdminService");
    const create = client.createTopic.bind(client);
    const request = { name: "new", replicationFactor: 3 };
    // Only the broker times this call: a deadline in the client would race with the response.
    const { topic } = await callUnary(create, request, { deadlineMs: Number.POSITIVE_INFINITY });
    expect(topic?.partitions[0]?.leaderId).toBeUndefined();
    expect(Math.min(...delays)).toBeLessThan(100);
    for (const id of [2, 3]) {
      api.cluster.apply({ type: "broker-fenced", brokerId: brokerId(id), brokerEpoch: id });
    }
    const unled = { name: "unled", replicationFactor: 3 };
    const hours = { deadlineMs: Date.now() + 3_600_000 };
    expect((await callUnary(create, unled, hours)).topic?.name).toBe("unled");
  });

  it.each([
    ["a slash", { name: "a/b" }, "INVALID_TOPIC"],
    ["two dots", { name: ".." }, "INVALID_TOPIC"],
    ["a control character", { name: "a\u0007" }, "INVALID_TOPIC"],
    ["250 characters", { name: "a".repeat(250) }, "INVALID_TOPIC"],
    ["a reserved name", { name: "__groups" }, "INVALID_TOPIC"],
    [
      "more replicas than brokers",
      { name: "a", replicationFactor: 4 },
      "INVALID_REPLICATION_FACTOR",
    ],
    ["too many partitions", { name: "a", partitionCount: 2 ** 31 }, "INVALID_PARTITIONS"],
    ["an unknown setting", { name: "a", config: [{ name: "x" }] }, "INVALID_CONFIG"],
    ["__proto__", { name: "a", config: [{ name: "__proto__", value: "1" }] }, "INVALID_CONFIG"],
    [
      "a setting given twice",
      { name: "a", config: [{ name: "x" }, { name: "x" }] },
      "INVALID_REQUEST",
    ],
  ])("refuses %s, also when only asked to check", async (_name, request, code) => {
    await using api = await startPort();
    const client = api.client("AdminService");
    const create = client.createTopic.bind(client);
    const topicCount = api.cluster.image.topics.size;
    for (const validateOnly of [true, false]) {
      const call = callUnary(create, { ...request, validateOnly }, options());
      await expect(call).rejects.toMatchObject({ code });
    }
    expect(api.cluster.image.topics.size).toBe(topicCount);
  });

  it("checks a topic without creating it", async () => {
    await using api = await startPort();
    const client = api.client("AdminService");
    const request = { name: "new", partitionCount: 3, validateOnly: true };
    const answer = await callUnary(client.createTopic.bind(client), request, options());
    expect(answer.topic).toMatchObject({ name: "new", topicId: "", partitions: [] });
    expect(api.cluster.image.topicIds.has("new")).toBe(false);
  });

  it("grows a topic with a warning, and shrinks none", async () => {
    await using api = await startPort();
    const client = api.client("AdminService");
    const add = client.addPartitions.bind(client);
    const grown = await callUnary(add, { name: "orders", partitionCount: 5 }, options());
    expect(grown.topic?.partitions).toHaveLength(5);
    expect(grown.warning).toContain("2 to 5");
    const shrunk = callUnary(add, { name: "orders", partitionCount: 1 }, options());
    await expect(shrunk).rejects.toMatchObject({ code: "INVALID_PARTITIONS" });
    const none = callUnary(add, { name: "nothing", partitionCount: 1 }, options());
    await expect(none).rejects.toMatchObject({ code: "UNKNOWN_TOPIC_OR_PARTITION" });
  });

  it("deletes records below an offset, or all", async () => {
    await using api = await startPort();
    const client = api.client("AdminService");
    const remove = client.deleteRecords.bind(client);
    const deletions = [
      { topic: "orders", partition: 0, latest: {} },
      { topic: "orders", partition: 1, offset: 5 },
      { topic: "nothing", partition: 0, latest: {} },
    ];
    const { answers } = await callUnary(remove, { deletions }, options());
    expect(answers.map(({ offset, error }) => [offset, error?.code])).toEqual([
      [0, undefined],
      [-1, "OFFSET_OUT_OF_RANGE"],
      [-1, "UNKNOWN_TOPIC_OR_PARTITION"],
    ]);
    const neither = { deletions: [{ topic: "orders", partition: 0 }] };
    const refused = callUnary(remove, neither, options());
    await expect(refused).rejects.toMatchObject({ code: "INVALID_REQUEST" });
  });

  it("sets and resets configuration", async () => {
    await using api = await startPort();
    const client = api.client("AdminService");
    const alter = client.alterTopicConfig.bind(client);
    const set = [{ name: "retention.bytes", value: "5" }];
    const one = await callUnary(alter, { name: "orders", set }, options());
    const entry = one.topic?.config.find(({ name }) => name === "retention.bytes");
    expect(entry).toMatchObject({ value: "5", source: "CONFIG_SOURCE_TOPIC" });
    const both = callUnary(alter, { name: "orders", set, reset: ["retention.bytes"] }, options());
    await expect(both).rejects.toMatchObject({ code: "INVALID_REQUEST" });
    const two = await callUnary(alter, { name: "orders", reset: ["retention.bytes"] }, options());
    const reset = two.topic?.config.find(({ name }) => name === "retention.bytes");
    expect(reset).toMatchObject({ value: "-1", source: "CONFIG_SOURCE_DEFAULT" });
  });

  it("lists topics page by page, and deletes one", async () => {
    await using api = await startPort();
    for (const name of ["a", "b", "c"]) await api.cluster.addTopic(name, 1);
    const client = api.client("AdminService");
    const list = client.listTopics.bind(client);
    const first = await callUnary(list, { pageSize: 3 }, options());
    expect(first.topics.map((topic) => topic.name)).toEqual(["a", "b", "c"]);
    const next = { pageSize: 3, pageToken: first.nextPageToken };
    const second = await callUnary(list, next, options());
    expect(second.topics.map((topic) => topic.name)).toEqual(["orders"]);
    expect(second.nextPageToken).toBe("");
    const remove = client.deleteTopic.bind(client);
    const other = { name: "a", topicId: "00000000-0000-4000-8000-0000000000ff" };
    const wrong = callUnary(remove, other, options());
    await expect(wrong).rejects.toMatchObject({ code: "UNKNOWN_TOPIC_OR_PARTITION" });
    await callUnary(remove, { name: "a" }, options());
    const prefixed = await callUnary(list, { prefix: "a" }, options());
    expect(prefixed.topics).toEqual([]);
  });

  it("deletes no topic that took the name of the one that is meant", async () => {
    const behind = FakeCluster.formed();
    await behind.addTopic("orders", 2);
    await using api = await startPort({ metadata: behind });
    const topicId = topicByName(behind.image, "orders")?.topicId ?? "";
    await api.cluster.submit({ type: "delete-topic", name: "orders" });
    await api.cluster.submit({ type: "create-topic", topicId: NEW_ID, name: "orders" });
    const client = api.client("AdminService");
    const late = callUnary(client.deleteTopic.bind(client), { name: "orders", topicId }, options());
    await expect(late).rejects.toMatchObject({ code: "UNKNOWN_TOPIC_OR_PARTITION" });
    expect(topicByName(api.cluster.image, "orders")?.topicId).toBe(NEW_ID);
  });

  it("describes the topic that it created, not a deleted one of that name", async () => {
    const behind = FakeCluster.formed();
    await behind.addTopic("orders", 2);
    await using api = await startPort({ metadata: behind });
    await api.cluster.submit({ type: "delete-topic", name: "orders" });
    const client = api.client("AdminService");
    const request = { name: "orders", partitionCount: 5 };
    const created = callUnary(client.createTopic.bind(client), request, options());
    await expect.poll(() => topicByName(api.cluster.image, "orders")).toBeDefined();
    setTimeout(() => behind.follow(api.cluster), 50);
    const { topic } = await created;
    expect(topic?.partitions).toHaveLength(5);
    expect(topic?.topicId).toBe(topicByName(api.cluster.image, "orders")?.topicId);
  });

  it("answers at once when settings of two callers come to be together", async () => {
    const behind = FakeCluster.formed();
    await behind.addTopic("orders", 2);
    await using api = await startPort({ metadata: behind });
    const client = api.client("AdminService");
    const alter = client.alterTopicConfig.bind(client);
    // The broker would also answer when its wait for the metadata times out.
    onTestFinished(postponeTimers(1_000));
    const set = [{ name: "retention.bytes", value: "5" }];
    const altered = callUnary(alter, { name: "orders", set }, options());
    const isAltered = (): boolean => {
      return topicByName(api.cluster.image, "orders")?.config["retention.bytes"] === "5";
    };
    await expect.poll(() => isAltered()).toBe(true);
    const other = { "segment.ms": "5000" };
    await api.cluster.submit({ type: "alter-topic-config", name: "orders", set: other, reset: [] });
    behind.follow(api.cluster);
    const { topic } = await altered;
    expect(topic?.config.find(({ name }) => name === "retention.bytes")?.value).toBe("5");
  });

  it("describes the cluster", async () => {
    await using api = await startPort();
    api.cluster.lead(CONTROLLER_GROUP, 2, 9);
    const client = api.client("AdminService");
    const cluster = await callUnary(client.describeCluster.bind(client), {}, options());
    expect(cluster).toMatchObject({
      controllerId: 2,
      topicCount: 1,
      partitionCount: 2,
      answeringBrokerId: 1,
    });
    expect(cluster.brokers[0]).toMatchObject({
      brokerId: 1,
      host: "b1.test",
      port: 9010,
      rack: "r1",
      leaderCount: 2,
      replicaCount: 2,
      controllerVoter: true,
    });
  });

  it("gives out producer ids, none twice, from one block for all who ask", async () => {
    await using api = await startPort();
    const client = api.client("AdminService");
    const init = client.initProducerId.bind(client);
    const answers = await Promise.all(
      Array.from({ length: 50 }, () => callUnary(init, {}, options())),
    );
    const ids = answers.map((answer) => answer.producerId);
    expect(new Set(ids).size).toBe(50);
    expect(api.cluster.image.nextProducerId).toBe(1_001);
  });

  it("returns the controller's errors", async () => {
    await using api = await startPort();
    api.cluster.submit = () =>
      Promise.reject(new CodedError("CONTROLLER_NOT_AVAILABLE", "no controller", {}));
    const client = api.client("AdminService");
    const call = callUnary(client.createTopic.bind(client), { name: "new" }, options());
    await expect(call).rejects.toMatchObject({ code: "CONTROLLER_NOT_AVAILABLE" });
  });
});

describe("the metadata service", () => {
  it("answers with the addresses of the listener that the client came through", async () => {
    await using api = await startPort();
    const client = api.client("MetadataService");
    const get = client.getMetadata.bind(client);
    const answer = await callUnary(get, { topics: ["orders", "nothing", "a/b"] }, options());
    expect(answer.brokers.map((one) => `${one.brokerId} ${one.host}:${one.port}`)).toEqual([
      "1 b1.test:9010",
      "2 b2.test:9020",
      "3 b3.test:9030",
    ]);
    expect(answer).toMatchObject({ brokerId: 1, clusterId: api.cluster.image.clusterId });
    expect(answer.version).toBe(api.cluster.appliedIndex);
    expect(answer.topics.map((topic) => topic.error?.code ?? "OK")).toEqual([
      "OK",
      "UNKNOWN_TOPIC_OR_PARTITION",
      "INVALID_TOPIC",
    ]);
    expect(answer.topics[0]?.partitions[1]).toMatchObject({
      partition: 1,
      leaderId: 1,
      leaderEpoch: 1,
    });
    const all = await callUnary(get, { allTopics: true }, options());
    expect(all.topics.map((topic) => topic.name)).toEqual(["orders"]);
    const many = Array.from({ length: 1_001 }, (_, index) => `t${index}`);
    const tooMany = callUnary(get, { topics: many }, options());
    await expect(tooMany).rejects.toMatchObject({ code: "INVALID_REQUEST" });
  });

  it.each([
    [{}, 1_048_576],
    [{ "max.message.bytes": "300000" }, 300_000],
    [{ "index.keys": "true" }, 0],
    [{ "message.id.window.ms": "60000" }, 0],
  ])(
    "tells how far the batches of a topic with %j may grow",
    async (settings, backlogBatchBytes) => {
      const config = Object.entries(settings).map(([name, value]) => ({ name, value }));
      await using api = await startPort();
      const [admin, client] = [api.client("AdminService"), api.client("MetadataService")];
      await callUnary(admin.createTopic.bind(admin), { name: "new", config }, options());
      const answer = await callUnary(
        client.getMetadata.bind(client),
        { topics: ["new"] },
        options(),
      );
      expect(answer.topics).toMatchObject([{ backlogBatchBytes }]);
    },
  );

  it("has no addresses of a listener that brokers lack, and nothing before formation", async () => {
    await using other = await startPort({ name: "inside" });
    const client = other.client("MetadataService");
    const answer = await callUnary(client.getMetadata.bind(client), {}, options());
    expect(answer.brokers.map((one) => one.host)).toEqual(["", "", ""]);
    const unformed = new FakeCluster();
    await using api = await startPort({ metadata: unformed });
    const early = api.client("MetadataService");
    const call = callUnary(early.getMetadata.bind(early), {}, options());
    await expect(call).rejects.toMatchObject({ code: "CLUSTER_NOT_FORMED" });
  });

  it("drains the broker that answers, and no other", async () => {
    await using api = await startPort();
    const client = api.client("AdminService");
    const change = client.changeDrain.bind(client);
    const describe = client.describeDrain.bind(client);
    const before = await callUnary(describe, { brokerId: 1 }, options());
    expect(before.drain).toMatchObject({ leaderCount: 2, stuckCount: 1, stuck: ["orders/1"] });
    expect(before.drain?.untilMs).toBeUndefined();
    const { drain } = await callUnary(change, { brokerId: 1, durationMs: 5_000 }, options());
    expect(drain?.untilMs).toBe(5_000);
    const { brokers } = await callUnary(client.describeCluster.bind(client), {}, options());
    expect(brokers.map(({ drainedUntilMs }) => drainedUntilMs)).toEqual([
      5_000,
      undefined,
      undefined,
    ]);
    for (const wrong of [{ brokerId: 2 }, { brokerId: 1, durationMs: 86_400_001 }]) {
      const refused = callUnary(change, wrong, options());
      await expect(refused).rejects.toMatchObject({ code: "INVALID_REQUEST" });
    }
  });

  it("shows and directs the upgrade", async () => {
    await using api = await startPort();
    const client = api.client("AdminService");
    const change = client.changeUpgrade.bind(client);
    const { upgrade } = await callUnary(client.describeUpgrade.bind(client), {}, options());
    expect(upgrade).toMatchObject({ featureLevel: 1, held: false });
    expect(upgrade?.risesAtMs).toBeUndefined();
    expect(upgrade?.brokers).toEqual([
      { brokerId: 1, featureLevelMin: 1, featureLevelMax: 2 },
      { brokerId: 2, featureLevelMin: 0, featureLevelMax: 0 },
    ]);
    const held = await callUnary(change, { action: "UPGRADE_ACTION_HOLD" }, options());
    expect(held.upgrade).toMatchObject({ held: true });
    const free = await callUnary(change, { action: "UPGRADE_ACTION_RESUME" }, options());
    expect(free.upgrade).toMatchObject({ held: false });
    const done = await callUnary(change, { action: "UPGRADE_ACTION_FINISH" }, options());
    expect(done.upgrade).toMatchObject({ featureLevel: 2 });
    const nothing = callUnary(change, {}, options());
    await expect(nothing).rejects.toMatchObject({ code: "INVALID_REQUEST" });
  });
});
