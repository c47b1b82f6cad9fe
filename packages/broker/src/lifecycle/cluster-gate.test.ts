import { brokerId } from "@stratalog/base";
import { ManualTime, testRandom } from "@stratalog/base/testing";
import { batchTasks } from "@stratalog/record-batch";
import { ANONYMOUS, createServices } from "@stratalog/services";
import { noServiceMetrics } from "@stratalog/services/testing";
import {
  fakeAccessHost,
  fakeBrokerInfo,
  FakeCluster,
  FakeCoordinator,
  FakeDrains,
  FakeUpgrade,
} from "@stratalog/services/testing";
import { expect, it } from "vitest";
import { ClusterGate } from "./cluster-gate.ts";

it("denies no topic before this broker has caught up with the others", async () => {
  const fake = FakeCluster.formed();
  await fake.addTopic("orders", 1);
  const late = new ClusterGate();
  const coordinator = new FakeCoordinator();
  late.open({
    metadata: fake,
    controller: fake,
    coordinator,
    replicas: fake,
    health: fake,
    upgrade: new FakeUpgrade(),
    drains: new FakeDrains(),
    elections: fake,
    stores: fake,
    queueLeaders: fake,
    queueActivity: fake.queueActivity,
    repairs: new ClusterGate().repairs,
  });
  const time = new ManualTime();
  const { finder, cluster } = createServices({
    brokerId: brokerId(1),
    clock: time,
    timers: time,
    random: testRandom,
    metrics: noServiceMetrics,
    replicas: late.replicas,
    metadata: late.metadata,
    controller: late.controller,
    coordinator: late.coordinator,
    upgrade: late.upgrade,
    drains: late.drains,
    elections: late.elections,
    stores: late.stores,
    queueLeaders: late.queueLeaders,
    queueActivity: late.queueActivity,
    leaders: fake,
    health: late.health,
    accessHost: fakeAccessHost,
    brokerInfo: fakeBrokerInfo,
    repairs: late.repairs,
    topicDefaults: { partitionCount: 1, config: {} },
    produceInflightBytes: 1,
    recoder: batchTasks,
  });
  const find = (topic: string, partition: number) =>
    finder.find({ topic, partition }, "fetch", ANONYMOUS);
  const ask = () => cluster.routing(["orders", "newer"], { principal: ANONYMOUS }).topics[1];
  const behind = expect.objectContaining({ code: "CONTROLLER_NOT_AVAILABLE" });
  expect(find("orders", 0)).toBeDefined();
  expect(() => find("newer", 0)).toThrow(behind);
  expect(() => find("orders", 5)).toThrow(behind);
  expect(ask).toThrow(behind);
  late.markCurrent();
  const unknown = expect.objectContaining({ code: "UNKNOWN_TOPIC_OR_PARTITION" });
  expect(() => find("newer", 0)).toThrow(unknown);
  expect(() => find("orders", 5)).toThrow(unknown);
  expect(ask()).toMatchObject({ name: "newer", error: unknown });
});
