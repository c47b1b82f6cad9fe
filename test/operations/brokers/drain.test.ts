import { DEADLINES } from "@stratalog/base/testing";
import { connect } from "@stratalog/client";
import { expect, it } from "vitest";
import {
  AcknowledgedLoad,
  doubled,
  missing,
  replayAll,
} from "../../kit/loads/acknowledged-load.ts";
import { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";

const TOPIC = "orders";
const PARTITIONS = 6;
const DRAINED = 2;

it("a broker is drained under load and leads again when the time is over", async () => {
  await using cluster = await ProcessCluster.start({
    brokers: 3,
    settings: { "leader.rebalance.delay.ms": 500 },
  });
  await using client = connect({
    brokers: cluster.addresses,
    requestTimeoutMs: DEADLINES.requestMs,
  });
  const admin = client.admin();
  await admin.createTopic({ name: TOPIC, partitions: PARTITIONS, replicationFactor: 3 });
  /** Partitions that the broker leads, and those for which it is preferred. */
  const shares = async () => {
    const { partitions } = await admin.describeTopic(TOPIC);
    return {
      led: partitions.filter(({ leader }) => leader === DRAINED).length,
      preferred: partitions.filter(({ replicas }) => replicas[0] === DRAINED).length,
    };
  };
  const { preferred } = await shares();
  expect(preferred).toBeGreaterThan(0);
  await expect.poll(shares).toEqual({ led: preferred, preferred });

  const load = new AcknowledgedLoad(client, TOPIC, { recordsPerSecond: 300 });
  await load.more(100);
  const env = { STRATALOG_BROKERS: cluster.addresses.join(",") };
  const drained = await runStrata(`cluster drain ${DRAINED}`, env);
  expect(drained).toMatchObject({ code: 0, stdout: expect.stringContaining("it leads nothing") });
  // These records take longer than the delay after which leaders return.
  await load.more(300);
  expect(await admin.describeDrain(DRAINED)).toMatchObject({ leaderCount: 0 });
  await expect
    .poll(async () => (await runStrata("cluster status", env)).stdout)
    .toContain("drained until");

  await admin.startDrain(DRAINED, 1);
  await expect.poll(shares).toEqual({ led: preferred, preferred });
  await load.more(100);
  await load.stop();
  const records = await replayAll(client, TOPIC);
  expect(missing(load.acknowledged, records)).toEqual([]);
  expect(doubled(records)).toEqual([]);
});
