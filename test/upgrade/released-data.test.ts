import { rm } from "node:fs/promises";
import { join } from "node:path";
import { connect } from "@stratalog/client";
import { describe, expect, test } from "vitest";
import { AcknowledgedLoad, doubled, missing, replayAll } from "../kit/loads/acknowledged-load.ts";
import { Operator } from "../kit/strata/operator.ts";
import { ProcessCluster } from "../kit/clusters/process-cluster.ts";
import { STRATA } from "../kit/strata/strata-program.ts";
import { strata } from "../kit/strata/strata-process.ts";
import { LAST_RELEASE, releasedProgram } from "../kit/repository/releases.ts";

// Data directories that a release wrote are repaired and recovered by this build.

const TOPIC = "orders";
const OLD = ["0.1.0", LAST_RELEASE.version].map((version) => ({
  version,
  old: releasedProgram(version, `repairs of the data of ${version}`) ?? "",
}));

/** Fills a topic on a release and ends its brokers. Returns a check that all is still there. */
async function writeAndEnd(cluster: ProcessCluster, old: string): Promise<() => Promise<void>> {
  for (const broker of cluster.brokers) broker.program = old;
  await cluster.startAll();
  await using client = connect({ brokers: cluster.addresses });
  await client.admin().createTopic({ name: TOPIC, partitions: 2 });
  const load = new AcknowledgedLoad(client, TOPIC);
  await load.more(300);
  await load.stop();
  // After a stop the broker is fenced at once, and whichever one is left has every record.
  await cluster.broker(3).stop();
  for (const partition of [0, 1])
    await client.producer().send({ topic: TOPIC, partition, value: `last-${partition}` });
  await Promise.all(cluster.brokers.map((broker) => broker.kill()));
  for (const broker of cluster.brokers) broker.program = STRATA;
  return async () => {
    await using reader = connect({ brokers: cluster.addresses });
    const records = await replayAll(reader, TOPIC);
    expect(missing(load.acknowledged, records)).toEqual([]);
    expect(doubled(records)).toEqual([]);
  };
}

function dataOf(cluster: ProcessCluster, id: number): string {
  return join(cluster.broker(id).plan.directory, "data");
}

function recoverFrom(cluster: ProcessCluster, id: number) {
  return strata(["cluster", "recover", dataOf(cluster, id), "--execute"]);
}

describe.for(OLD)("a cluster of release $version", ({ old }) => {
  const it = test.skipIf(old === "");

  it("that has lost a disk finishes its upgrade without that broker, and replaces it", async () => {
    await using cluster = await ProcessCluster.create({ brokers: 3 });
    const verify = await writeAndEnd(cluster, old);
    await rm(dataOf(cluster, 3), { recursive: true });
    await Promise.all([1, 2].map((id) => cluster.broker(id).start()));
    const wiped = cluster.broker(3);
    await wiped.spawn();
    await expect
      .poll(async () => (await wiped.get("/readyz"))?.body)
      .toContain("`strata cluster replace 3`");
    await using client = connect({ brokers: cluster.addresses.slice(0, 2) });
    const admin = client.admin();
    await expect
      .poll(async () => (await admin.describeCluster()).brokers.map(({ isFenced }) => isFenced))
      .toEqual([false, false, true]);
    await expect(admin.changeUpgrade("finish")).rejects.toThrow("add --without 3 if it is lost");
    await expect(admin.changeUpgrade("finish", { without: [2, 3] })).rejects.toThrow(
      "broker 2 is running;",
    );
    const operator = new Operator(cluster, admin);
    await operator.run("cluster upgrade finish --without 3");
    await operator.run("cluster replace 3");
    await operator.run("cluster health --wait 60");
    await operator.allOn([1, 2, 3]);
    await cluster.broker(1).kill();
    await verify();
  });

  it("that has lost two disks of three is recovered, and grows from one broker to three", async () => {
    await using cluster = await ProcessCluster.create({ brokers: 3 });
    const verify = await writeAndEnd(cluster, old);
    for (const id of [1, 3]) await rm(dataOf(cluster, id), { recursive: true });
    const { stdout, stderr } = await recoverFrom(cluster, 2);
    expect(stdout).toMatch(/orders\/1 +minority +2 +offsets from \d+/);
    expect(stderr).not.toContain("transaction");
    await cluster.startAll();
    await using client = connect({ brokers: cluster.addresses });
    await new Operator(cluster, client.admin()).allOn([1, 2, 3]);
    await cluster.broker(2).kill();
    await verify();
  });
});

/** The last release whose transactions had no numbers. */
const unnumbered = releasedProgram("0.4.0", "a recovery of the transactions of 0.4.0") ?? "";

test.skipIf(unnumbered === "")(
  "a recovery of the transactions of 0.4.0 warns of their risks, and their id writes again",
  async () => {
    await using cluster = await ProcessCluster.create({ brokers: 3 });
    const pay = async (value: string) => {
      await using client = connect({ brokers: cluster.addresses });
      await client.admin().createTopic({ name: TOPIC, partitions: 1, ifNotExists: true });
      const producer = client.producer({ transactionalId: "payer" });
      await producer.transaction((tx) => tx.send({ topic: TOPIC, value }));
      return (await replayAll(client, TOPIC)).size;
    };
    for (const broker of cluster.brokers) broker.program = unnumbered;
    await cluster.startAll();
    await pay("first");
    // Without broker 3, the next transaction needs broker 2 for its majority.
    await cluster.broker(3).stop();
    expect(await pay("second")).toBe(2);
    await Promise.all(cluster.brokers.map((broker) => broker.kill()));
    for (const broker of cluster.brokers) broker.program = STRATA;

    const { stderr } = await recoverFrom(cluster, 2);
    expect(stderr).toContain("the last transactions may be incomplete");
    expect(stderr).toContain("never committed may get committed");
    await cluster.broker(2).start();
    expect(await pay("third")).toBe(3);
  },
);
