import { brokerId } from "@stratalog/base";
import { describe, expect, it } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { OperatedCluster } from "./operated-cluster.ts";

// The controller's voters, seeds and data directories change under whole brokers in simulated time.

const NO_BALANCE = "auto.replica.rebalance.enable=false";
const NO_REPAIR_YET = "repair.after.ms=900000";

describe("the controller", () => {
  it("outlives all of its founders and seeds, also for a broker that was away meanwhile", async () => {
    using cluster = await OperatedCluster.found(3, 4, [NO_BALANCE, NO_REPAIR_YET]);
    await cluster.produce(0, ["first"]);
    await cluster.start(7);
    cluster.crash(7);
    await cluster.start(4);
    // Any broker will do as a seed: 4 does not vote.
    for (const id of [5, 6]) cluster.setSeeds(id, [4]);
    await cluster.start(5, 6);
    await cluster.until(() => cluster.image.brokers.get(brokerId(7))?.isFenced === true);
    await cluster.decommission(1, 2, 3);
    const stops = [1, 2, 3].map((id) => `broker ${id}: stopped`);
    await cluster.reach(() =>
      stops.filter((stop) => !cluster.lines.some((line) => line.endsWith(stop))),
    );
    for (const id of [1, 2, 3, 4, 5, 6]) cluster.crash(id);
    expect(await cluster.tryStart(1)).toContain("broker 1 was decommissioned");
    await cluster.start(4, 5, 6, 7);
    expect(new Set(cluster.brokersOf("controller"))).toEqual(new Set([4, 5, 6]));
    expect(await cluster.read(0)).toEqual(["first"]);
  });

  it("grows from one voter to three and loses its first, with a power cut of all at every step", async () => {
    using cluster = await OperatedCluster.found(1, 3, [NO_BALANCE]);
    const cut = new Set<string>();
    let running = [1, 2, 3];
    cluster.onStep = ({ name, step }) => {
      const point = `${running.length} ${step}`;
      if (name !== "controller" || cut.has(point)) return;
      cut.add(point);
      cluster.kernel.schedule(cluster.random.below(5), () => {
        for (const id of running) cluster.crash(id);
        for (const id of running) cluster.launch(id);
      });
    };
    await cluster.start(2, 3);
    await cluster.healed();
    await cluster.start(4);
    running = [1, 2, 3, 4];
    await cluster.decommission(1);
    await cluster.healed();
    expect(new Set(cluster.brokersOf("controller"))).toEqual(new Set([2, 3, 4]));
    expect([...cut]).toEqual(expect.arrayContaining(["3 adding", "3 promoting", "4 removing"]));
  });

  it.each(["is down", "is cut off"])(
    "replaces a voter that %s, which then deletes its replica and follows",
    async (fault) => {
      using cluster = await OperatedCluster.found(3, 1, [NO_BALANCE]);
      await cluster.start(4);
      if (fault === "is down") cluster.crash(3);
      for (const other of [1, 2, 4]) {
        cluster.network.cut(3, other);
        cluster.network.cut(other, 3);
      }
      expect(await cluster.until(() => cluster.brokersOf("controller").includes(4))).toBe(true);
      cluster.network.heal();
      if (fault === "is down") await cluster.start(3);
      await cluster.healed();
      await cluster.pass(1_000);
      expect(await cluster.diskOf(3).keyValue.get("controller/head")).toBeUndefined();
      expect(cluster.machine(3).services?.metadata.image.controller).toEqual(
        cluster.image.controller,
      );
    },
  );

  it("gives a damaged replica a successor, and its broker serves meanwhile", async () => {
    using cluster = await OperatedCluster.found(3, 0, [NO_REPAIR_YET]);
    await cluster.damageController(2);
    await cluster.start(2);
    const hasSuccessor = (): boolean =>
      cluster.image.controller.replicas.some(({ replicaEpoch }) => replicaEpoch > 0);
    expect(await cluster.until(hasSuccessor)).toBe(true);
    await cluster.healed();
    for (const id of [1, 3]) cluster.crash(id);
    await cluster.start(3);
  });
});

describe("a data directory", () => {
  it("that is empty waits for replace, and the one before stays out, also where that was missed", async () => {
    using cluster = await OperatedCluster.found(3, 1, [NO_BALANCE, NO_REPAIR_YET]);
    await cluster.start(4);
    cluster.crash(4);
    const old = cluster.copyDisk(1);
    cluster.wipe(1);
    cluster.launch(1);
    await cluster.pass(12_000);
    expect(cluster.machine(1).isReady).toBe(false);
    await cluster.replace(1);
    await cluster.healed();

    // Broker 4 knows only the old directory, and meets only the new one.
    const { directoryId } = cluster.image.brokers.get(brokerId(1))!;
    for (const id of [2, 3]) cluster.crash(id);
    cluster.launch(4);
    const known = () => cluster.machine(4).services?.metadata.image.brokers.get(brokerId(1));
    expect(await cluster.until(() => known()?.directoryId === directoryId)).toBe(true);

    // It remembers that without a controller.
    await cluster.pass(100);
    for (const id of [1, 4]) cluster.crash(id);
    cluster.putDisk(1, old);
    for (const id of [1, 4]) cluster.launch(id);
    expect(await cluster.until(() => cluster.network.isUp(1, 4), 3_000)).toBe(false);
  });

  it("that is an older copy stays out however often it is started", async () => {
    using cluster = await OperatedCluster.found(3, 0, [NO_REPAIR_YET]);
    const older = cluster.copyDisk(3);
    cluster.crash(3);
    await cluster.start(3);
    await cluster.pass(500);
    cluster.crash(3);
    cluster.putDisk(3, older);
    for (let count = 0; count < 3; count++) expect(await cluster.tryStart(3)).toBe("waits");
  });

  it("of each broker may be a copy, taken one after the other", async () => {
    using cluster = await OperatedCluster.found(3, 1, [NO_BALANCE]);
    await cluster.start(4);
    await cluster.produce(0, ["first"]);
    const copies = [];
    for (const id of [1, 2, 3, 4]) {
      cluster.crash(id);
      copies.push(cluster.copyDisk(id));
      await cluster.start(id);
      await cluster.pass(500);
    }
    const producerId = () => cluster.settled(cluster.services.cluster.nextProducerId(CALL));
    const forgotten = await producerId();
    for (const [at, copy] of copies.entries()) {
      cluster.crash(at + 1);
      cluster.putDisk(at + 1, copy);
    }
    await cluster.start(1, 2, 3, 4);
    expect(await cluster.read(0)).toEqual(["first"]);
    expect(await producerId()).toBeGreaterThan(forgotten);
  });

  it("that a broker without seeds has lost forms no second cluster, and harms nobody", async () => {
    using cluster = await OperatedCluster.found(1, 2);
    await cluster.start(2, 3);
    await cluster.healed();
    const first = cluster.machine(1);
    cluster.wipe(1);
    cluster.launch(1);
    await cluster.until(() => first.failure !== undefined);
    expect(first.failure).toContain(
      "name the other brokers in seeds, and run `strata cluster replace 1`",
    );
    first.failure = undefined;
    cluster.wipe(1);
    await cluster.replace(1);
    cluster.setSeeds(1, [2, 3]);
    await cluster.start(1);
    await cluster.healed();
  });

  it("of a broker that was decommissioned while it was down leaves without a failure", async () => {
    using cluster = await OperatedCluster.found(3, 1);
    await cluster.start(4);
    cluster.crash(3);
    await cluster.decommission(3);
    await cluster.healed();
    expect(await cluster.tryStart(3)).toBe("waits");
    expect(cluster.lines.join()).toMatch(/3: this broker was decommissioned and stops.*3: stopped/);
    expect(await cluster.tryStart(3)).toMatch(/^broker 3 was decommissioned/);
  });
});
