import assert from "node:assert/strict";
import { eventually } from "../../test/kit/waits/eventually.ts";
import { type Scenario, secondsOf } from "./trial.ts";

const RETURN_MS_MAX = 60_000;

/** A rolling restart as the guide to operations tells it. */
export const leaders: Scenario = {
  brokers: 3,
  recordsEach: 1_000,
  async run({ cluster, admin, operator, steps }) {
    let restartedMs = 0;
    for (const broker of cluster.brokers) {
      assert.equal(await broker.stop(), 0);
      restartedMs = Date.now();
      await broker.start();
      await operator.run("cluster health --wait 60");
    }
    await operator.run("cluster status");
    await eventually("every partition has its preferred leader", async () => {
      const partitions = (await operator.topics()).flatMap((topic) => topic.partitions);
      return partitions.every(({ leader, replicas }) => leader === replicas[0]);
    });
    const tookMs = Date.now() - restartedMs;
    const counts = (await admin.describeCluster()).brokers.map(({ leaderCount }) => leaderCount);
    console.log(`${secondsOf(tookMs)} after the last start the brokers lead ${counts.join(", ")}`);
    assert(Math.max(...counts) - Math.min(...counts) <= 1, "the shares are uneven");
    assert(tookMs <= RETURN_MS_MAX, "the leaders came back too late");
    assert.deepEqual(steps.lines, [], "a restart moved replicas");
  },
};
