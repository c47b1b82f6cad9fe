import { recoverCluster } from "@stratalog/broker";
import { describe, expect, it } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { OperatedCluster } from "./operated-cluster.ts";
import { directoryOf, recover } from "./stopped-directories.ts";

// A cluster that is restored from copies of its directories, between which a partition moved.

const SETTINGS = ["auto.replica.rebalance.enable=false", "repair.keep.files.ms=20000"];
const ALL = [1, 2, 3, 4, 5];
const VALUES = ["a", "b", "c", "d"];

async function moveTo(cluster: OperatedCluster, brokers: readonly number[]): Promise<void> {
  const move = { topic: "orders", partition: 0, brokers, isDryRun: false };
  await cluster.settled(cluster.services.repairs.move(move, CALL));
  await cluster.reach(() =>
    cluster.brokersOf("orders/0").join() === brokers.join() ? [] : ["moving"],
  );
  await cluster.pass(2_000);
}

/** Brokers 1 to 3 vote on the controller. `early` are copied before the move, the others after. */
async function restored(move: {
  readonly from: readonly number[];
  readonly to: readonly number[];
  readonly early: readonly number[];
}): Promise<OperatedCluster> {
  const cluster = await OperatedCluster.found(3, 2, SETTINGS);
  await cluster.start(4, 5);
  const factor = { name: "orders", replicationFactor: move.from.length, isDryRun: false };
  await cluster.settled(cluster.services.repairs.alterReplicationFactor(factor, CALL));
  await cluster.pass(25_000);
  await moveTo(cluster, move.from);
  await cluster.pass(35_000);
  await cluster.produce(0, ["deleted", ...VALUES]);
  await cluster.retried(0, (leader) => leader.deleteRecords({ before: 1, timeoutMs: 5_000 }));
  await cluster.pass(1_000);
  const copies = new Map(move.early.map((id) => [id, cluster.copyDisk(id)]));
  await moveTo(cluster, move.to);
  // Without a copy of each disk, the early ones would be rolled back by themselves, and refused.
  for (const id of ALL.filter((each) => !copies.has(each))) {
    cluster.crash(id);
    copies.set(id, cluster.copyDisk(id));
    await cluster.start(id);
  }
  for (const { id } of cluster.machines) cluster.crash(id);
  for (const [id, copy] of copies) cluster.putDisk(id, copy);
  return cluster;
}

describe("a partition that moved between the copies of a backup", () => {
  it.each([
    ["its only replica", { from: [4], to: [5], early: [5] }],
    [
      "its only replica, and the metadata is from before",
      { from: [4], to: [5], early: [1, 2, 3, 5] },
    ],
    ["two of its three replicas", { from: [1, 2, 3], to: [1, 4, 5], early: [1, 4, 5] }],
  ])("is recovered long after the start, when that was %s", async (_, move) => {
    using cluster = await restored(move);
    await cluster.start(...ALL);
    await cluster.pass(40_000);
    for (const id of ALL) cluster.crash(id);
    const { logs } = await recover(cluster, ALL);
    expect(logs.find(({ name }) => name === "orders/0")).toMatchObject({ endOffset: 5 });
    await cluster.start(...ALL);
    await cluster.produce(0, ["e"]);
    expect(await cluster.read(0)).toEqual([...VALUES, "e"]);
  });

  it("is recovered also when the recovery is interrupted", async () => {
    using cluster = await restored({ from: [4], to: [5], early: [5] });
    for (let cutAt = 1, isDone = false; !isDone; cutAt += 3) {
      let count = 0;
      isDone = await new Promise<boolean>((resolve, reject) => {
        const beforeSync = (): Promise<void> =>
          count++ < cutAt ? Promise.resolve() : new Promise(() => resolve(false));
        const directories = ALL.map((id) =>
          directoryOf(cluster, id, id === 4 ? beforeSync : undefined),
        );
        recoverCluster({ directories, surveys: [], isDryRun: false }).then(
          () => resolve(true),
          reject,
        );
      });
      for (const id of ALL) cluster.crash(id);
    }
    const { logs } = await recover(cluster, ALL, true);
    expect(logs.find(({ name }) => name === "orders/0")).toMatchObject({
      brokerId: 4,
      isSetAside: true,
    });
    await cluster.start(...ALL);
    expect(await cluster.read(0)).toEqual(VALUES);
  });
});
