import { machineClock, silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { FakeCluster } from "@stratalog/client/testing";
import { expect, it, onTestFinished } from "vitest";

it("a test's client waits for a first answer that takes more than five seconds", async () => {
  const cluster = await FakeCluster.start();
  onTestFinished(() => cluster.stop());
  cluster.createTopic("orders", 1);
  let lateMs = 0;
  const { extra } = cluster.broker(1);
  const describeTopic = (): Promise<never> => {
    extra.clear();
    lateMs = 6_000;
    return new Promise(() => {});
  };
  extra.set("AdminService", { describeTopic });
  const clock = { ...machineClock };
  machineClock.monotonicMs = () => clock.monotonicMs() + lateMs;
  onTestFinished(() => void Object.assign(machineClock, clock));
  await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
  expect(await log.admin().describeTopic("orders")).toMatchObject({ name: "orders" });
});
