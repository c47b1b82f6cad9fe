import {
  brokerId,
  type LogFields,
  machineClock,
  machineTimers,
  silentLogger,
} from "@stratalog/base";
import { ManualTime, testRandom } from "@stratalog/base/testing";
import { topicByName } from "@stratalog/metadata";
import { testBatch } from "@stratalog/partition/testing";
import { batchTasks } from "@stratalog/record-batch";
import { describe, expect, it } from "vitest";
import { ANONYMOUS } from "../access/principal.ts";
import { createServices, type Services } from "../services.ts";
import { fakeBrokerInfo } from "../testing/fake-broker-info.ts";
import { fakeAccessHost } from "../testing/fake-access.ts";
import { FakeCluster } from "../testing/fake-cluster.ts";
import { FakeDrains } from "../testing/fake-drains.ts";
import { FakeRepairs } from "../testing/fake-repairs.ts";
import { FakeUpgrade } from "../testing/fake-upgrade.ts";
import { FakeCoordinator } from "../testing/fake-coordinator.ts";
import { noServiceMetrics } from "../testing/no-service-metrics.ts";

const call = {
  principal: ANONYMOUS,
  timeoutMs: 1_000,
  signal: new AbortController().signal,
};
const orders = { name: "orders", isDryRun: false };

/** A cluster with topic "orders" of two partitions that broker 1 leads. */
async function ordersCluster(
  accessHost = fakeAccessHost,
): Promise<{ cluster: FakeCluster; services: Services }> {
  const cluster = FakeCluster.formed();
  await cluster.addTopic("orders", 2);
  const services = createServices({
    brokerId: brokerId(1),
    clock: machineClock,
    timers: machineTimers,
    random: testRandom,
    metrics: noServiceMetrics,
    replicas: cluster,
    metadata: cluster,
    leaders: cluster,
    health: cluster,
    controller: cluster,
    backups: cluster,
    contents: cluster,
    coordinator: new FakeCoordinator(),
    repairs: new FakeRepairs(cluster),
    accessHost,
    brokerInfo: fakeBrokerInfo,
    upgrade: new FakeUpgrade(),
    drains: new FakeDrains(),
    elections: cluster,
    stores: cluster,
    queueActivity: cluster.queueActivity,
    queueLeaders: cluster,
    topicDefaults: {
      partitionCount: 4,
      config: { "retention.ms": "5", "segment.ms": "604800000" },
    },
    produceInflightBytes: 1_000,
    recoder: batchTasks,
  });
  return { cluster, services };
}

describe("settings of a topic", () => {
  it("are described with the values of topic, broker and release", async () => {
    const { services } = await ordersCluster();
    const edits = [{ name: "retention.ms", kind: "set", value: "7" }] as const;
    await services.topicConfig.edit({ ...orders, edits }, call);
    const settings = services.topicConfig.describe("orders", call);
    const valuesOf = (wanted: string) => settings.find(({ name }) => name === wanted)?.values;
    expect(valuesOf("retention.ms")).toEqual([
      { value: "7", source: "topic" },
      { value: "5", source: "broker" },
      { value: "-1", source: "default" },
    ]);
    expect(valuesOf("segment.ms")).toEqual([{ value: "604800000", source: "default" }]);
    expect(valuesOf("min.insync.replicas")).toEqual([{ value: "2", source: "default" }]);
    expect(valuesOf("flush.ms")).toEqual([{ value: "9223372036854775807", source: "default" }]);
  });

  it("are replaced as a whole, or checked only", async () => {
    const { services, cluster } = await ordersCluster();
    const config = () => topicByName(cluster.image, "orders")?.config;
    await services.topicConfig.replace({ ...orders, config: { "flush.ms": "5" } }, call);
    await services.topicConfig.replace({ ...orders, config: { "segment.ms": "5000" } }, call);
    expect(config()).toEqual({ "segment.ms": "5000" });
    await services.topicConfig.replace({ name: "orders", isDryRun: true, config: {} }, call);
    expect(config()).toEqual({ "segment.ms": "5000" });
    const wrong = { name: "orders", isDryRun: true, config: { "segment.ms": "x" } };
    await expect(services.topicConfig.replace(wrong, call)).rejects.toMatchObject({
      code: "INVALID_CONFIG",
    });
  });

  it("that are lists grow and shrink", async () => {
    const { services, cluster } = await ordersCluster();
    const name = "leader.replication.throttled.replicas";
    const edit = async (kind: "append" | "subtract", value: string) => {
      await services.topicConfig.edit({ ...orders, edits: [{ name, kind, value }] }, call);
      return topicByName(cluster.image, "orders")?.config[name];
    };
    expect(await edit("append", "0:1")).toBe("0:1");
    expect(await edit("append", "1:1, 0:1")).toBe("1:1,0:1");
    expect(await edit("subtract", "1:1")).toBe("0:1");
  });

  it.each([
    [[{ name: "retention.ms", kind: "append", value: "7" }], "INVALID_CONFIG"],
    [[{ name: "cleanup.policy", kind: "append", value: "shrink" }], "INVALID_CONFIG"],
    [[{ name: "retention.ms", kind: "set", value: null }], "INVALID_REQUEST"],
    [
      [
        { name: "retention.ms", kind: "set", value: "7" },
        { name: "retention.ms", kind: "reset", value: null },
      ],
      "INVALID_REQUEST",
    ],
  ] as const)("refuse the edits %j with %s", async (edits, code) => {
    const { services } = await ordersCluster();
    const refused = services.topicConfig.edit({ ...orders, edits }, call);
    await expect(refused).rejects.toMatchObject({ code });
  });
});

describe("topics", () => {
  it("that are only checked are answered as they would be created", async () => {
    const { services, cluster } = await ordersCluster();
    const config = { "retention.ms": "9" };
    const checked = await services.topics.create({ name: "new", config, isDryRun: true }, call);
    expect(checked).toMatchObject({ partitionCount: 4, replicationFactor: 3, partitions: [] });
    const retention = checked.settings.find(({ name }) => name === "retention.ms");
    expect(retention?.values[0]).toEqual({ value: "9", source: "topic" });
    const grown = { name: "orders", partitionCount: 3, isDryRun: true };
    expect(await services.topics.addPartitions(grown, call)).toMatchObject({
      previousPartitionCount: 2,
    });
    expect(cluster.image.topicIds.has("new")).toBe(false);
    expect(topicByName(cluster.image, "orders")?.partitions).toHaveLength(2);
  });

  it("are deleted by id alone", async () => {
    const { services, cluster } = await ordersCluster();
    const topicId = topicByName(cluster.image, "orders")?.topicId ?? "";
    await services.topics.delete({ topicId }, call);
    expect(cluster.image.topics.size).toBe(0);
    await expect(services.topics.delete({ topicId }, call)).rejects.toMatchObject({
      code: "UNKNOWN_TOPIC_OR_PARTITION",
    });
  });
});

describe("records", () => {
  it("are deleted per partition, and one failure leaves the others alone", async () => {
    const { services } = await ordersCluster();
    const batch = testBatch({ values: ["a", "b", "c"] });
    const place = { topic: "orders", partition: 1 };
    await services.produce.append({ ...place, batch, acks: "all", timeoutMs: 1_000 }, ANONYMOUS);
    const [deleted, unknown] = await services.offsets.deleteRecords(
      [
        { ...place, before: 2 },
        { ...place, partition: 7, before: "end" },
      ],
      call,
    );
    expect(deleted).toEqual({ ok: true, result: 2 });
    expect(unknown).toMatchObject({ ok: false, error: { code: "UNKNOWN_TOPIC_OR_PARTITION" } });
    const [end] = await services.offsets.endsOfEpochs([{ ...place, epoch: 1 }], ANONYMOUS);
    expect(end).toEqual({ ok: true, result: { epoch: 1, endOffset: 3 } });
  });
});

describe("a broker", () => {
  it("describes its own settings and disk only", async () => {
    const { services } = await ordersCluster();
    expect(services.broker.settings(1, call)).toEqual([
      { name: "num.partitions", value: "4", isChanged: true },
      { name: "default.replication.factor", value: "3", isChanged: false },
    ]);
    expect(() => services.broker.settings(2, call)).toThrow("broker 1");
    const all = await services.broker.storedData("all", call);
    expect(all).toMatchObject({ directory: "/data", totalBytes: 1_000, freeBytes: 600 });
    expect(all.topics[0]?.replicas.map(({ partition }) => partition)).toEqual([0, 1]);
    const asked = [{ name: "orders", partitions: [1, 9] }];
    expect((await services.broker.storedData(asked, call)).topics).toEqual([
      {
        name: "orders",
        replicas: [{ partition: 1, storedBytes: expect.any(Number), lagRecords: 0 }],
      },
    ]);
  });
});

describe("refusals of topics", () => {
  async function logging() {
    const time = new ManualTime();
    const lines: LogFields[] = [];
    const warn = (fields: LogFields, message: string) => void lines.push({ ...fields, message });
    const logger = { ...silentLogger, warn };
    const host = { ...fakeAccessHost, logger, time: { clock: time, timers: time } };
    const { services } = await ordersCluster(host);
    const create = (name: string) => {
      const creation = { name, config: { "retention.ms": "soon" }, isDryRun: false };
      return expect(services.topics.create(creation, call)).rejects.toThrow(/retention/);
    };
    return { time, lines, services, create };
  }

  it("are warnings with the topic and the reason, but for a topic that exists", async () => {
    const { lines, services, create } = await logging();
    const { topics, topicConfig } = services;
    await create("new");
    await Promise.allSettled([
      topics.create({ ...orders, config: {} }, call),
      topics.addPartitions({ ...orders, partitionCount: 1 }, call),
      topicConfig.change({ ...orders, set: {}, reset: ["a"] }, call),
      topicConfig.replace({ ...orders, config: { b: "1" } }, call),
      topicConfig.edit({ ...orders, edits: [{ name: "c", kind: "set", value: null }] }, call),
    ]);
    expect(lines[0]).toMatchObject({ topic: "new", reason: expect.stringMatching(/retention/) });
    expect(
      lines.map(({ message, code }) => `${String(message)}: ${String(code)}`).toSorted(),
    ).toEqual([
      "refused to change a topic: INVALID_CONFIG",
      "refused to change a topic: INVALID_CONFIG",
      "refused to change a topic: INVALID_REQUEST",
      "refused to create a topic: INVALID_CONFIG",
      "refused to grow a topic: INVALID_PARTITIONS",
    ]);
  });

  it("are logged at a bounded rate, and the next line counts those left out", async () => {
    const { time, lines, create } = await logging();
    for (let n = 0; n < 100; n++) await create("same");
    expect(lines).toHaveLength(1);
    for (let n = 0; n < 100; n++) await create(`other-${n}`);
    expect(lines).toHaveLength(10);
    time.advance(60_000);
    await create("same");
    expect(lines.at(-1)).toMatchObject({ topic: "same", others: 99 });
  });
});
