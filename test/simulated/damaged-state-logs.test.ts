// Old entries go bad in the logs of the controller and of a coordinator.
import { describe, expect, it } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { leftovers } from "../kit/simulation/leftovers.ts";
import type { AgingCluster } from "../kit/simulation/mending/aging-cluster.ts";
import { agedCluster } from "./aged-cluster.ts";

const OFFSET = { topic: "orders", partition: 0, offset: 1, metadata: "an-early-commit" };

async function usedCluster(): Promise<AgingCluster> {
  const cluster = await agedCluster();
  const topic = { name: "an-early-topic", partitionCount: 1, config: {}, isDryRun: false };
  await cluster.settled(cluster.services.topics.create(topic, CALL));
  await cluster.atCoordinator((groups) =>
    groups.commitOffsets({ groupId: "billing", offsets: [OFFSET] }, CALL),
  );
  await cluster.pass(3_000);
  return cluster;
}

/** Damages the entry with a text on each broker. */
function damage(cluster: AgingCluster, text: string): void {
  for (const { fileSystem } of [1, 2, 3].map((id) => cluster.diskOf(id))) {
    const files = [...fileSystem.files()].filter(
      ([path, bytes]) => path.endsWith(".seg") && Buffer.from(bytes).includes(text),
    );
    expect(files).toHaveLength(1);
    for (const [path, bytes] of files) {
      fileSystem.damage(path, Buffer.from(bytes).indexOf(text), Buffer.from("A"));
    }
  }
}

async function expectWhole(cluster: AgingCluster): Promise<void> {
  await cluster.reach(() => leftovers(cluster));
  expect(cluster.losses).toEqual([]);
  expect(cluster.brokersOf("an-early-topic/0")).toHaveLength(3);
  const offsets = await cluster.atCoordinator((groups) =>
    groups.fetchOffsets("billing", "all", CALL),
  );
  expect(offsets).toMatchObject([OFFSET]);
}

describe.each([
  ["the controller", "an-early-topic"],
  ["a coordinator", OFFSET.metadata],
])("%s with a damaged old entry", (_, text) => {
  it("sends a snapshot to a new disk, and starts again without the entry", async () => {
    using cluster = await usedCluster();
    // After a restart, old entries are no longer in memory.
    await cluster.crashAndRestart();
    await expectWhole(cluster);
    await cluster.pass(3_000);
    damage(cluster, text);
    cluster.wipe(3);
    cluster.launch(3);
    await cluster.replace(3);
    await cluster.until(() => cluster.machine(3).isReady);
    await expectWhole(cluster);
    const hasFound = (id: number) =>
      cluster.countLines(`broker ${id}: old entries are damaged`) > 0;
    const finders = [1, 2].filter(hasFound);
    expect(finders).not.toEqual([]);
    for (const id of finders) cluster.crash(id);
    await cluster.start(...finders);
    await expectWhole(cluster);
  });

  it("survives a power cut if a scrub has saved its state", async () => {
    using cluster = await usedCluster();
    for (const { services } of cluster.serving) services?.scrub.start(CALL);
    await cluster.pass(3_000);
    // The restart adds entries, and the next one has to read them from behind the damage.
    await cluster.crashAndRestart();
    await cluster.pass(5_000);
    damage(cluster, text);
    await cluster.crashAndRestart();
    await expectWhole(cluster);
  });
});
