import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { type Scenario, secondsOf, whileCopiesMove } from "./trial.ts";

/** A disk is lost, its broker comes back empty, and the first broker is taken out. */
export const loss: Scenario = {
  brokers: 3,
  settings: { "repair.after.ms": 10_000, "leader.rebalance.delay.ms": 2_000 },
  recordsEach: 100_000,
  async run(trial) {
    const { cluster, operator, steps } = trial;
    const wiped = cluster.broker(3);
    await whileCopiesMove(trial, "repair without a command", async () => {
      const lostMs = Date.now();
      await wiped.kill();
      await rm(join(wiped.plan.directory, "data"), { recursive: true });
      // A supervisor starts it again on the empty disk.
      await wiped.spawn();
      steps.follow(await operator.addBroker(4));
      await operator.allOn([1, 2, 4]);
      console.log(`all copies are back ${secondsOf(Date.now() - lostMs)} after the loss`);
    });
    assert.equal((await wiped.get("/readyz"))?.status, 503, "the wiped broker waits outside");
    await operator.run("cluster status");

    await whileCopiesMove(trial, "replace", async () => {
      await operator.run("cluster replace 3");
      await wiped.ready();
      await operator.run("cluster repairs --watch");
    });

    await whileCopiesMove(trial, "decommission", () => operator.run("cluster decommission 1"));
    await cluster.broker(1).kill();
    await operator.allOn([2, 3, 4]);
    await operator.run("cluster status");
  },
};
