import { allGroups } from "@stratalog/metadata";
import { expect, it } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { OperatedCluster } from "./operated-cluster.ts";

const RESERVE_BYTES = 1024 * 1024;
const BROKERS = [1, 2, 3];

async function found(...settings: string[]): Promise<OperatedCluster> {
  const cluster = await OperatedCluster.found(3, 0, [
    `disk.reserve.bytes=${RESERVE_BYTES}`,
    ...settings,
  ]);
  await cluster.atCoordinator((groups) => groups.fetchOffsets("billing", "all", CALL));
  for (const id of BROKERS) leaveFree(cluster, id, 4);
  await cluster.pass(10_000);
  return cluster;
}

function leaveFree(cluster: OperatedCluster, broker: number, reserves: number): void {
  const { fileSystem } = cluster.diskOf(broker);
  fileSystem.capacityBytes = fileSystem.usedBytes() + Math.floor(reserves * RESERVE_BYTES);
}

/** The leaders of the clients' partitions, or those of the controller and the coordinators. */
function leadersOf(cluster: OperatedCluster, kind: "clients" | "internal") {
  return allGroups(cluster.image)
    .filter(({ topic }) => (topic?.kind === "clients") === (kind === "clients"))
    .map(({ group }) => cluster.services.leaders.leaderOf(group)!);
}

it.each([0, 300, 3_000])(
  "the controller and the coordinators stay when all disks reach their reserve %d ms apart",
  async (apartMs) => {
    using cluster = await found();
    const [internal, partitions] = [leadersOf(cluster, "internal"), leadersOf(cluster, "clients")];
    for (const id of BROKERS) {
      leaveFree(cluster, id, 0.9);
      await cluster.pass(apartMs);
    }
    await cluster.pass(20_000);
    expect.soft(leadersOf(cluster, "internal")).toEqual(internal);
    const moveCounts = leadersOf(cluster, "clients").map(
      ({ term }, at) => term - partitions[at]!.term,
    );
    expect(Math.max(...moveCounts)).toBeLessThanOrEqual(1);
    await cluster.settled(cluster.services.topics.delete({ name: "orders" }, CALL));
    expect(cluster.image.topicIds.has("orders")).toBe(false);
  },
);

it("no leader moves while the full disks take turns to have a little room", async () => {
  // A partition may move once as the disks fill. It returns if its preferred leader has room for
  // this delay, so each disk must have its room for less time.
  using cluster = await found("leader.rebalance.delay.ms=5000");
  for (const id of BROKERS) leaveFree(cluster, id, 0.9);
  await cluster.pass(3_000);
  const leaders = () => [...leadersOf(cluster, "internal"), ...leadersOf(cluster, "clients")];
  const before = leaders();
  for (const id of [...BROKERS, ...BROKERS]) {
    for (const reserves of [1.2, 0.9]) {
      leaveFree(cluster, id, reserves);
      await cluster.pass(2_000);
    }
  }
  expect(leaders()).toEqual(before);
});

it("the only full broker gives up its partitions, and the rest when its reserve is used up", async () => {
  using cluster = await found();
  const brokersOf = (kind: "clients" | "internal") =>
    leadersOf(cluster, kind).map(({ leader }) => leader);
  const full = brokersOf("clients").find((id) => brokersOf("internal").includes(id))!;
  leaveFree(cluster, full, 0.9);
  await cluster.pass(3_000);
  expect(brokersOf("clients")).not.toContain(full);
  expect(brokersOf("internal")).toContain(full);
  leaveFree(cluster, full, 0.1);
  await cluster.pass(3_000);
  expect(brokersOf("internal")).not.toContain(full);
});

it("a broker without a reserve hands the controller and the coordinators to the only one with room", async () => {
  using cluster = await found();
  const brokersOf = () => leadersOf(cluster, "internal").map(({ leader }) => leader);
  const exhausted = brokersOf()[0]!;
  const full = BROKERS.find((id) => id !== exhausted)!;
  leaveFree(cluster, full, 0.9);
  await cluster.pass(3_000);
  leaveFree(cluster, exhausted, 0.1);
  await cluster.pass(3_000);
  expect(brokersOf()).not.toContain(exhausted);
});
