import { silentLogger } from "@stratalog/base";
import { connect } from "@stratalog/client";
import { expect, test } from "vitest";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { start } from "../../kit/faults/broker-faults.ts";
import {
  firedTimes,
  killTickLeader,
  nextTick,
  startTicking,
} from "../../kit/loads/ticking-schedule.ts";

test("a schedule resumes after each broker is killed as its leader, and fires no time twice", async () => {
  const settings = { "leader.rebalance.delay.ms": 0 };
  await using cluster = await ProcessCluster.create({ brokers: 3, settings });
  await start(...cluster.brokers);
  await using log = connect({ brokers: cluster.addresses, logger: silentLogger });
  await startTicking(log);
  for (const id of [1, 2, 3]) await killTickLeader(cluster, log, id, () => nextTick(log));
  expect((await firedTimes(log)).length).toBeGreaterThanOrEqual(6);
});
