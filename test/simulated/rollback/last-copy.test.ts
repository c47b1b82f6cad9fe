import { encodeUtf8 } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { BatchBuilder } from "@stratalog/record-batch";
import { expect, test } from "vitest";
import { CALL, ChangingCluster } from "../../kit/simulation/changing-cluster.ts";
import { leftovers } from "../../kit/simulation/leftovers.ts";
import { checkFilesKept } from "../../kit/simulation/rollback/disk-rules.ts";
import { KeyedLoad } from "../../kit/simulation/rollback/keyed-load.ts";

async function startCluster() {
  const cluster = new ChangingCluster({ seed: testSeed(), founders: 3, joiners: 0 });
  await cluster.start(1, 2, 3);
  await cluster.createTopic({});
  const load = new KeyedLoad(cluster);
  await load.put(1);
  await cluster.pass(2_000);
  return Object.assign(cluster, { load });
}

function warningsOf(cluster: ChangingCluster): string {
  return cluster.serving.flatMap((one) => one.services!.cluster.replication(CALL).dangers).join();
}

async function healed(cluster: ChangingCluster): Promise<void> {
  await cluster.pass(5_000);
  await cluster.reach(() => leftovers(cluster));
  await cluster.pass(2_000);
}

test.each(["stops", "loses power"])(
  "a broker that %s right after a write keeps and reports it when the others are rolled back",
  async (ending) => {
    using cluster = await startCluster();
    // A leader that stops hands over first, and stores its commit index with that.
    const keeper = ending === "stops" ? (cluster.leaderId(0)! % 3) + 1 : cluster.leaderId(0)!;
    const older = new Map(
      [1, 2, 3].filter((id) => id !== keeper).map((id) => [id, cluster.copyDisk(id)]),
    );
    if (ending === "loses power") {
      // A crash loses the last commit index, so another log has to show the rollback.
      await cluster.createTopic({}, "later");
      await cluster.pass(2_000);
    }
    await cluster.load.put(1);
    if (ending === "stops") {
      // A follower learns of the commit with the next heartbeat.
      await cluster.pass(200);
      await cluster.settled(cluster.machine(keeper).stop());
    }
    for (const id of [1, 2, 3]) cluster.crash(id);
    for (const [id, disk] of older) cluster.putDisk(id, disk);
    await cluster.start(...older.keys());
    await cluster.pass(5_000);
    await cluster.start(keeper);
    await healed(cluster);
    checkFilesKept(
      cluster,
      cluster.load.live.filter(({ partition }) => partition === 0),
    );
    const warning = new RegExp(`broker ${keeper} may have the only copy of .* orders/0`);
    expect(warningsOf(cluster)).toMatch(warning);

    cluster.crash(keeper);
    await cluster.start(keeper);
    expect(warningsOf(cluster)).toMatch(warning);

    const { fileSystem } = cluster.diskOf(keeper);
    const folders = [...fileSystem.files().keys()].flatMap((path) => /.*\.kept/.exec(path) ?? []);
    for (const folder of new Set(folders)) await fileSystem.removeDirectory(folder);
    await cluster.pass(6_000);
    expect(warningsOf(cluster)).toBe("");
  },
);

test("a write that a crashed leader never replicated is discarded without a warning", async () => {
  using cluster = await startCluster();
  const id = cluster.leaderId(0)!;
  const leader = await cluster.leader(0);
  for (const other of [1, 2, 3]) if (other !== id) cluster.network.cut(id, other);
  const builder = new BatchBuilder();
  builder.append({ key: null, value: encodeUtf8("alone"), timestampMs: 1 });
  await cluster.settled(leader.produce({ batch: builder.build(), acks: "leader", timeoutMs: 500 }));
  await cluster.pass(100);
  cluster.crash(id);
  cluster.network.heal();
  await cluster.load.put(1);
  await cluster.start(id);
  await healed(cluster);
  expect([warningsOf(cluster), cluster.machine(id).errors]).toEqual(["", []]);
});
