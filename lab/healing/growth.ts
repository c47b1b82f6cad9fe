import assert from "node:assert/strict";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { type Scenario, whileCopiesMove } from "./trial.ts";

/** One broker with data becomes three; only a topic whose factor was chosen needs a command. */
export const growth: Scenario = {
  brokers: 1,
  settings: { "leader.rebalance.delay.ms": 2_000 },
  recordsEach: 100_000,
  async run(trial) {
    const { admin, operator, steps } = trial;
    await operator.run("topic create chosen --replication-factor 1");
    await whileCopiesMove(trial, "growth", async () => {
      for (const id of [2, 3]) steps.follow(await operator.addBroker(id));
      await operator.run("topic alter chosen --replication-factor 3");
      await operator.allOn([1, 2, 3]);
    });
    const factors = (await operator.topics()).map((topic) => [topic.name, topic.replicationFactor]);
    assert.deepEqual(Object.fromEntries(factors), { __groups: 3, chosen: 3, orders: 3 });
    await eventually("the new brokers lead their shares", async () => {
      const counts = (await admin.describeCluster()).brokers.map(({ leaderCount }) => leaderCount);
      return Math.max(...counts) - Math.min(...counts) <= 1;
    });
    await operator.run("cluster status");
  },
};
