import { writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { join } from "node:path";
import { BASE_LEVEL } from "@stratalog/base";
import { DEADLINES } from "@stratalog/base/testing";
import { STORED_LEVEL } from "@stratalog/metadata";
import { beforeEach, expect, it } from "vitest";
import { relayedBytes } from "../../kit/clusters/hidden-cluster.ts";
import type { ProcessCluster } from "../../kit/clusters/process-cluster.ts";
import { runStrata } from "../../kit/strata/in-process-strata.ts";
import { Operator } from "../../kit/strata/operator.ts";
import { STRATA } from "../../kit/strata/strata-program.ts";
import { expectAppend, expectWhole, writeOn } from "./feature-checks.ts";
import { clientOf, dataOf, OPENED_AT_MS, readFixture, unpack } from "./fixture.ts";

// Clusters below the base level migrate at their first start, also with kills and lost disks.

const { setClock } = createRequire(import.meta.url)("./shifted-clock.cjs");

/** The steps of the migration that a broker's directory shows, in their order. */
const KILL_POINTS = [
  `after ${STORED_LEVEL.logStore}`,
  `before ${BASE_LEVEL}`,
  `after ${BASE_LEVEL}`,
];

beforeEach(() => void setClock(OPENED_AT_MS));

function recoverFrom(cluster: ProcessCluster, id: number) {
  return runStrata(`cluster recover ${dataOf(cluster, id)} --execute`, {});
}

/** Starts all brokers, and kills them when the first has come to a point of the migration. */
async function killAt(cluster: ProcessCluster, point: string): Promise<void> {
  const program = join(cluster.directory, "strata.cjs");
  const [preload, strata] = [join(import.meta.dirname, "kill-at-mark.cjs"), STRATA].map((path) =>
    JSON.stringify(path),
  );
  await writeFile(
    program,
    `process.env.TEST_KILL_AT = "${point}"; require(${preload}); require(${strata});`,
  );
  for (const broker of cluster.brokers) {
    broker.program = program;
    await broker.spawn();
    // Without a signal from here, the kit would report the broker's death as a crash.
    broker.signal("SIGCONT");
    broker.program = STRATA;
  }
  expect(await Promise.race(cluster.brokers.map((broker) => broker.ended()))).toBe("SIGKILL");
  await Promise.all(cluster.brokers.map((broker) => broker.kill()));
}

it.for(["0.1.0-cluster", "0.5.0"])(
  "kills during the migration of %s lose nothing",
  async (name) => {
    const fixture = readFixture(name);
    await using cluster = await unpack(fixture, "killed");
    for (const point of KILL_POINTS) await killAt(cluster, point);
    await cluster.startAll();
    await expectWhole(fixture, cluster.addresses);
    await writeOn(fixture, cluster.addresses);
  },
);

it("a single broker of 0.1.0 grows to three replicas, after kills during its migration", async () => {
  const fixture = readFixture("0.1.0");
  await using cluster = await unpack(fixture, "stopped");
  for (const point of KILL_POINTS) await killAt(cluster, point);
  await cluster.startAll();
  await using log = clientOf(cluster.addresses);
  const operator = new Operator(cluster, log.admin());
  for (const id of [2, 3]) await operator.addBroker(id);
  await operator.allOn([1, 2, 3]);
  await cluster.broker(1).kill();
  await expectWhole(fixture, cluster.addresses);
});

it("a cluster of 0.5.0 relays no call until its operator opts in", async () => {
  const fixture = readFixture("0.5.0-cluster");
  await using cluster = await unpack(fixture, "stopped");
  const entry = cluster.broker(1);
  const callThroughEntry = async () => {
    await using log = clientOf([entry.address], { route: "entry" });
    const connection = await log.connection({ brokerId: 2 });
    const limits = { timeoutMs: DEADLINES.requestMs };
    return await connection.call("MetadataService", "getMetadata", {}, limits);
  };
  await cluster.startAll();
  await expectWhole(fixture, cluster.addresses);
  await expect(callThroughEntry()).rejects.toThrow("set listeners.client.relay to true");
  expect(await relayedBytes(entry)).toBe(0);

  await Promise.all(cluster.brokers.map((broker) => broker.stop()));
  for (const { plan } of cluster.brokers)
    Object.assign(plan.settings, { "listeners.client.relay": "true" });
  await cluster.startAll();
  expect(await callThroughEntry()).toMatchObject({ brokerId: 2 });
});

it("a cluster of 0.1.0 that has lost a disk migrates without that broker, and replaces it", async () => {
  const fixture = readFixture("0.1.0-cluster");
  await using cluster = await unpack(fixture, "stopped", [3]);
  await Promise.all([1, 2].map((id) => cluster.broker(id).start()));
  const wiped = cluster.broker(3);
  await wiped.spawn();
  await expect
    .poll(async () => (await wiped.get("/readyz"))?.body)
    .toContain("`strata cluster replace 3`");
  await using log = clientOf(cluster.addresses.slice(0, 2));
  const areFenced = async () =>
    (await log.admin().describeCluster()).brokers.map(({ isFenced }) => isFenced);
  await expect.poll(areFenced).toEqual([false, false, true]);
  const operator = new Operator(cluster, log.admin());
  await operator.run("cluster replace 3");
  await operator.run(`cluster health --wait ${Math.ceil(DEADLINES.waitMs / 1000)}`);
  await operator.allOn([1, 2, 3]);
  await cluster.broker(1).kill();
  await expectWhole(fixture, cluster.addresses);
});

it("a cluster of 0.1.0 that has lost two disks of three is recovered", async () => {
  const fixture = readFixture("0.1.0-cluster");
  await using cluster = await unpack(fixture, "killed", [1, 3]);
  const { code, stderr } = await recoverFrom(cluster, 2);
  expect(code, stderr).toBe(0);
  expect(stderr).not.toContain("transaction");
  await cluster.startAll();
  await using log = clientOf(cluster.addresses);
  await new Operator(cluster, log.admin()).allOn([1, 2, 3]);
  await cluster.broker(2).kill();
  await expectWhole(fixture, cluster.addresses);
});

it("a recovery of the transactions of 0.4.0, which had no numbers, warns of their risks", async () => {
  await using cluster = await unpack(readFixture("0.4.0-cluster"), "killed", [1, 3]);
  const { stderr } = await recoverFrom(cluster, 2);
  expect(stderr).toContain("the last transactions may be incomplete");
  expect(stderr).toContain("never committed may get committed");
  await cluster.broker(2).start();
  await using log = clientOf([cluster.broker(2).address]);
  const producer = log.producer({ transactionalId: "clerk" });
  await producer.transaction((tx) => tx.send({ topic: "ledger", value: "next" }));
  await expectAppend([cluster.broker(2).address], "segments");
});
