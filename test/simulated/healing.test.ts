import { testSeed } from "@stratalog/base/testing";
import { expect, onTestFailed, test } from "vitest";
import { CALL, ChangingCluster } from "../kit/simulation/changing-cluster.ts";
import { leftovers } from "../kit/simulation/leftovers.ts";
import { runMoveCell } from "../kit/simulation/move-faults.ts";
import { SteadyWriter } from "../kit/simulation/steady-writer.ts";

// Whole brokers in simulated time, which are lost, added and removed while records are written.

const NOW = { isDryRun: false };
const OFFSET = { topic: "orders", partition: 0, offset: 7, metadata: "" };

/** A cluster with a topic that is being written, and a group with a committed offset. */
async function startCluster(founders: number, joiners: number, settings: readonly string[] = []) {
  const cluster = new ChangingCluster({ seed: testSeed(), founders, joiners, settings });
  onTestFailed(() => console.log(cluster.lines.slice(-80).join("\n")));
  await cluster.start(...cluster.machines.slice(0, founders).map(({ id }) => id));
  await cluster.createTopic();
  const writer = new SteadyWriter(cluster, 0, () => 200);
  await cluster.atCoordinator((groups) =>
    groups.commitOffsets({ groupId: "billing", offsets: [OFFSET] }, CALL),
  );
  await cluster.until(() => writer.count >= 20);
  return Object.assign(cluster, {
    repairs: () => cluster.settled(cluster.services.repairs.describe(CALL)),
    healed: () => cluster.reach(() => leftovers(cluster)),
    /** Everything is whole and stays so through a power cut of all brokers. */
    async verify() {
      await this.healed();
      await cluster.crashAndRestart();
      await writer.finish();
      const offsets = await cluster.atCoordinator((groups) =>
        groups.fetchOffsets("billing", "all", CALL),
      );
      expect(offsets).toMatchObject([OFFSET]);
      await this.healed();
    },
  });
}

test("a wiped broker's copies come back on a new one, it returns by replace, and another leaves", async () => {
  using cluster = await startCluster(3, 1);
  cluster.wipe(3);
  await cluster.pass(15_000);
  const { counts, repairs } = await cluster.repairs();
  expect(counts).toEqual({ moving: 0, waiting: 0, blocked: 5 });
  expect(repairs[0]).toMatchObject({ name: "controller", reason: "lost", from: [3] });
  await cluster.start(4);
  await cluster.healed();

  await cluster.settled(
    cluster.services.repairs.replace({ broker: 3, acceptsLoss: false, ...NOW }, CALL),
  );
  await cluster.start(3);
  await cluster.settled(
    cluster.services.repairs.decommission({ brokers: [1], isLeaving: true, ...NOW }, CALL),
  );
  await cluster.verify();
  expect(new Set(cluster.image.brokers.keys())).toEqual(new Set([2, 3, 4]));
});

test("a broker that is replaced without a spare one gets successors of all its replicas", async () => {
  using cluster = await startCluster(3, 0);
  cluster.wipe(1);
  await cluster.pass(13_000);
  await cluster.settled(
    cluster.services.repairs.replace({ broker: 1, acceptsLoss: false, ...NOW }, CALL),
  );
  await cluster.start(1);
  await cluster.verify();
  expect(cluster.brokersOf("orders/0")).toContain(1);
});

test("one broker grows to three, and the third is left alone in the end", async () => {
  using cluster = await startCluster(1, 2);
  await cluster.start(2, 3);
  await cluster.healed();
  expect(cluster.brokersOf("__groups/0")).toHaveLength(3);
  const { repairs } = cluster.services;
  for (const name of ["orders", "__groups"]) {
    await cluster.settled(
      repairs.alterReplicationFactor({ name, replicationFactor: 1, ...NOW }, CALL),
    );
  }
  await cluster.settled(repairs.decommission({ brokers: [1, 2], isLeaving: true, ...NOW }, CALL));
  await cluster.verify();
  expect(cluster.brokersOf("controller")).toEqual([3]);
});

test("a damaged replica gets a successor on its own broker", async () => {
  using cluster = await startCluster(3, 0, ["repair.after.ms=900000"]);
  await cluster.pass(5_000);
  cluster.crash(2);
  const { fileSystem } = cluster.diskOf(2);
  const segments = [...fileSystem.files().keys()].filter((path) => /\/1-\d+\/\d+\.seg$/.test(path));
  for (const path of segments) await fileSystem.remove(path);
  await cluster.start(2);
  const isSetAside = (): boolean => cluster.lines.some((line) => line.includes("orders/0 aside"));
  expect(await cluster.until(isSetAside, 10_000)).toBe(true);
  await cluster.verify();
});

test("a broker that is stopped while drained is replaced only when its time is over", async () => {
  using cluster = await startCluster(3, 1, ["auto.replica.rebalance.enable=false"]);
  await cluster.start(4);
  cluster.machine(1).services?.drains.change({ broker: 1, durationMs: 30_000 }, CALL);
  await cluster.pass(2_000);
  cluster.crash(1);
  await cluster.pass(20_000);
  expect((await cluster.repairs()).counts).toEqual({ moving: 0, waiting: 5, blocked: 0 });
  await cluster.verify();
});

test.each([
  { seed: 1, step: "promoting", fault: "move is cancelled" },
  { seed: 2, step: "copied", fault: "target crashes" },
  { seed: 3, step: "leaving-joint", fault: "all crash" },
  { seed: 5, step: "handing-over", fault: "target is lost" },
] as const)("a move loses nothing: $fault at $step (seed $seed)", async (cell) => {
  expect(await runMoveCell(cell)).toBe(true);
});
