import { brokerId } from "@stratalog/base";
import { allGroups, brokersOf } from "@stratalog/metadata";
import { describe, expect, it } from "vitest";
import { OperatedCluster } from "./operated-cluster.ts";

const NO_REPAIR_YET = "repair.after.ms=900000";

/** Decommissions a broker, and waits until its process has ended. */
async function remove(cluster: OperatedCluster, id: number): Promise<void> {
  await cluster.decommission(id);
  await cluster.reach(() => (cluster.machine(id).isReady ? [`broker ${id} runs`] : []));
  await cluster.pass(5_000);
  cluster.crash(id);
}

/** Waits until a broker has got replicas by balancing. */
async function filled(cluster: OperatedCluster, id: number): Promise<void> {
  const holds = (): boolean =>
    allGroups(cluster.image).some(({ set }) => brokersOf(set.replicas).includes(brokerId(id)));
  await cluster.reach(() => (holds() ? [] : [`broker ${id} has no replica`]));
}

function setKey(cluster: OperatedCluster, id: number, key: string): void {
  cluster.machine(id).settings = [...cluster.machine(id).settings, `rejoin.key=${key}`];
}

describe("a decommissioned broker", () => {
  it("returns with an empty disk, also a founder, and its old disk stays out", async () => {
    using cluster = await OperatedCluster.found(3, 1, [NO_REPAIR_YET]);
    await cluster.produce(0, ["first"]);
    await cluster.start(4);
    const asMember = cluster.copyDisk(3);
    for (let round = 0; round < 2; round++) {
      await remove(cluster, 3);
      expect(await cluster.tryStart(3)).toContain("can join again with an empty data directory");
      cluster.wipe(3);
      await cluster.start(3);
      await filled(cluster, 3);
      await cluster.healed();
    }
    await remove(cluster, 1);
    expect(new Set(cluster.brokersOf("controller"))).toEqual(new Set([2, 3, 4]));
    cluster.crash(3);
    const current = cluster.diskOf(3);
    cluster.putDisk(3, asMember);
    expect(await cluster.tryStart(3)).not.toBe("ready");
    cluster.putDisk(3, current);
    await cluster.start(3);
    cluster.crash(2);
    await cluster.produce(0, ["second"]);
    expect(await cluster.read(0)).toEqual(["first", "second"]);
  });

  it("is admitted by a broker that has missed both its removal and its return", async () => {
    using cluster = await OperatedCluster.found(3, 2, [NO_REPAIR_YET]);
    await cluster.start(4, 5);
    await cluster.pass(10_000);
    await cluster.healed();
    cluster.crash(5);
    await remove(cluster, 4);
    cluster.wipe(4);
    await cluster.start(4);
    await cluster.start(5);
    await filled(cluster, 4);
    await cluster.healed();
  });

  it("empties its disk for another rejoin.key, and for nothing else", async () => {
    using cluster = await OperatedCluster.found(3, 1);
    const directoryId = () => cluster.image.brokers.get(brokerId(4))?.directoryId;
    setKey(cluster, 4, "first");
    await cluster.start(4);
    await filled(cluster, 4);
    const first = directoryId();
    cluster.crash(4);
    setKey(cluster, 4, "second");
    await cluster.start(4);
    expect(directoryId()).toBe(first);
    await remove(cluster, 4);
    expect(await cluster.tryStart(4)).toContain("broker 4 was decommissioned");
    setKey(cluster, 4, "third");
    await cluster.start(4);
    expect(directoryId()).not.toBe(first);
    await filled(cluster, 4);
    await cluster.healed();
  });

  it("that was down meanwhile learns of it first, and then empties its disk", async () => {
    using cluster = await OperatedCluster.found(3, 1);
    setKey(cluster, 4, "first");
    await cluster.start(4);
    await filled(cluster, 4);
    await cluster.healed();
    cluster.crash(4);
    await remove(cluster, 4);
    await cluster.healed();
    setKey(cluster, 4, "second");
    expect(await cluster.tryStart(4)).toBe("waits");
    await cluster.start(4);
    await filled(cluster, 4);
    await cluster.healed();
  });
});
