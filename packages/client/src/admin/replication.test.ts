import { ManualTime } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { manualCluster } from "../testing/manual-cluster.ts";
import { Admin } from "../api/admin.ts";

it("writes IPv6 addresses in brackets", async () => {
  const broker = { brokerId: 1, host: "::1", port: 9105 };
  const asked: string[] = [];
  const answer = (address: string, method: string): Promise<object> => {
    if (method !== "describeReplication")
      return Promise.resolve({ brokers: [broker], machineRisks: [], rackRisks: [] });
    asked.push(address);
    return Promise.resolve({ partitions: [], damagedReplicaCount: 0 });
  };
  const admin = new Admin(manualCluster(new ManualTime(), { brokers: ["seed:9"], answer }));
  expect((await admin.describeCluster()).brokers).toMatchObject([{ address: "[::1]:9105" }]);
  await admin.describeReplication();
  expect(asked).toEqual(["[::1]:9105"]);
});

it("counts a broker once, and under its own id, if it answers at the address of others", async () => {
  const brokers = [1, 2, 3].map((brokerId) => ({ brokerId, host: "log", port: 9105 }));
  const partitions = [{ topic: "orders", partition: 0, leaderEpoch: 1, followers: [] }];
  const answer = async (_address: string, method: string) =>
    method === "describeReplication"
      ? { answeringBrokerId: 2, partitions, damagedReplicaCount: 1, diskFull: true }
      : { brokers, machineRisks: [], rackRisks: [] };
  const admin = new Admin(manualCluster(new ManualTime(), { brokers: ["seed:9"], answer }));
  expect(await admin.describeReplication()).toMatchObject({
    partitions: [{ leader: 2 }],
    damagedReplicaCount: 1,
    fullBrokers: [2],
    silentBrokers: [],
  });
});
