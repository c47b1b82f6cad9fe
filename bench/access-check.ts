/**
 * The check of rights against the processor time of an append: `npm run bench -- access-check`.
 * The append is the cheapest kind: one record of 100 B, to one broker process without replicas, for
 * 12 partitions at a time. Linux only.
 */
import { connect } from "@stratalog/client";
import {
  fakeAccessControl,
  FakeCluster,
  grantsOf,
  SecuredCluster,
} from "@stratalog/services/testing";
import { toolOptions } from "../scripts/tool-options.ts";
import { ProcessCluster } from "../test/kit/clusters/process-cluster.ts";
import { median } from "../test/kit/observers/statistics.ts";
import { PRODUCTION_SETTINGS } from "./canonical/run.ts";
import { CpuMeter } from "./process-cpu.ts";
import { describeMachine, machine } from "./report/machine.ts";

const { rounds } = toolOptions({ rounds: 2_000 });
const PARTITIONS = 12;
const CHECKS = 200_000;
const topic = "team-0.orders";

async function appendNs(): Promise<number> {
  await using cluster = await ProcessCluster.start({ brokers: 1, settings: PRODUCTION_SETTINGS });
  await using client = connect({ brokers: cluster.addresses });
  await client.admin().createTopic({ name: topic, partitions: PARTITIONS });
  const producer = client.producer();
  const records = Array.from({ length: PARTITIONS }, (_, partition) => ({
    topic,
    partition,
    value: new Uint8Array(100),
  }));
  const meter = new CpuMeter(cluster.brokers);
  const pass = async (): Promise<number> => {
    const before = await meter.read();
    for (let round = 0; round < rounds; round++)
      await Promise.all(records.map((record) => producer.send(record)));
    return (
      (CpuMeter.between(before, await meter.read()).brokersSeconds * 1e9) / rounds / PARTITIONS
    );
  };
  // The first pass also compiles code.
  return Math.min(await pass(), await pass());
}

/** The prefix that matches is the user's last. */
async function checkNs(prefixCount: number): Promise<number> {
  const cluster = FakeCluster.formed();
  const texts = Array.from({ length: prefixCount }, (_, at) => `write topic team-${at}.*`);
  const secured = await SecuredCluster.of(cluster);
  const principal = await secured.user("shop", { granted: grantsOf(...texts.toReversed()) });
  const { access } = fakeAccessControl(cluster);
  const pass = (): number => {
    // Each request brings a new string, whose hash is not known yet.
    const names = Array.from({ length: CHECKS }, () => Buffer.from(topic).toString());
    const startMs = performance.now();
    for (const name of names) access.demand(principal, "produce", name);
    return ((performance.now() - startMs) * 1e6) / CHECKS;
  };
  return median(Array.from({ length: 5 }, pass));
}

const wholeNs = await appendNs();
console.log(`${describeMachine(machine())}\nan append: ${wholeNs.toFixed(0)} ns`);
for (const prefixCount of [1, 10, 1_000]) {
  const ns = await checkNs(prefixCount);
  const percent = (100 * ns) / wholeNs;
  console.log(`the check, ${prefixCount} prefixes: ${ns.toFixed(0)} ns, ${percent.toFixed(2)} %`);
}
