import { testSeed } from "@stratalog/base/testing";
import { expect, it } from "vitest";
import { CALL, ChangingCluster } from "../kit/simulation/changing-cluster.ts";

/** A seed for each letter, which is its machine. */
function clusterOn(machines: string): ChangingCluster {
  const cluster = new ChangingCluster({ seed: testSeed(), founders: machines.length, joiners: 0 });
  for (const [at, broker] of cluster.machines.entries()) {
    broker.settings = [...broker.settings, `machine=${machines[at]}`];
  }
  return cluster;
}

it("a cluster forms with its voters on different machines, and tells of a move onto one", async () => {
  using cluster = clusterOn("aaabbc");
  await cluster.start(1, 2, 3, 4, 5, 6);
  expect(cluster.brokersOf("controller")).toEqual([1, 4, 6]);
  await cluster.createTopic();
  const risks = () => cluster.services.cluster.describe(CALL).machineRisks;
  expect(risks()).toEqual([]);

  const move = { topic: "orders", partition: 0, brokers: [1, 2, 6], isDryRun: false };
  await cluster.settled(cluster.services.repairs.move(move, CALL));
  await cluster.until(() => risks().length > 0);
  expect(risks()).toEqual([{ machine: "a", groupCount: 1, names: ["orders/0"] }]);
  expect(cluster.lines.join("\n")).toContain("orders/0 gets several replicas on machine a");
});

it.each([
  ["xxy", [{ rack: "x", groupCount: 1, names: ["controller"] }]],
  ["xyz", []],
  ["xxx", []],
  ["--x", []],
])(
  "a rack is reported if it is one of several and holds a majority: %s",
  async (racks, rackRisks) => {
    using cluster = clusterOn("abc");
    for (const [at, broker] of cluster.machines.entries()) {
      if (racks[at] !== "-") broker.settings = [...broker.settings, `rack=${racks[at]}`];
    }
    await cluster.start(1, 2, 3);
    expect(cluster.services.cluster.describe(CALL)).toMatchObject({ machineRisks: [], rackRisks });
  },
);

it("every broker logs a shared address once, and reports it until it is corrected", async () => {
  using cluster = clusterOn("abc");
  const { settings } = cluster.machine(3);
  for (const broker of cluster.machines.slice(1)) {
    broker.settings = [...broker.settings, "listeners.client.advertised.port=7000"];
  }
  await cluster.start(1, 2, 3);
  await cluster.createTopic();
  const warning = "brokers 2, 3 advertise the same address 127.0.0.1:7000";
  const warnings = () => cluster.services.cluster.replication(CALL).warnings;
  expect(warnings()).toEqual([expect.stringContaining(warning)]);
  expect(cluster.lines.filter((line) => line.includes(warning))).toHaveLength(3);

  cluster.crash(3);
  cluster.machine(3).settings = settings;
  await cluster.start(3);
  expect(warnings()).toEqual([]);
});
