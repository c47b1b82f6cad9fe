import { BASE_LEVEL } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { BUILD_FEATURE_LEVELS, isArchived, topicByName } from "@stratalog/metadata";
import { MemoryObjectStore } from "@stratalog/object-store";
import { expect, it, onTestFailed, onTestFinished } from "vitest";
import { hasText } from "../kit/observers/zstd-frames.ts";
import { CALL, ChangingCluster } from "../kit/simulation/changing-cluster.ts";

const STORE = "remote.storage.url=file:///archive";
const QUICK = { "remote.upload.interval.ms": "1000" };
const VALUES = Array.from({ length: 30 }, (_, at) => `order-${at}`.padEnd(200, "."));
const IDS = [1, 2, 3];
const WHILE_MS = 10_000;

/** Three brokers with a topic `orders` that makes no choice about its backup. */
async function found(settings: string[], featureLevels = BUILD_FEATURE_LEVELS) {
  const seed = testSeed();
  const store = new MemoryObjectStore();
  const cluster = new ChangingCluster({ seed, founders: 3, joiners: 0 });
  onTestFailed(() => console.log([`seed ${seed}`, ...cluster.lines.slice(-40)].join("\n")));
  onTestFinished(() => cluster[Symbol.dispose]());
  const usual = cluster.machine(1).settings;
  for (const machine of cluster.machines) {
    Object.assign(machine, { store, featureLevels, settings: [...usual, ...settings] });
  }
  await cluster.start(...IDS);
  await cluster.pass(3_000);
  const rig = {
    cluster,
    async fill() {
      await cluster.createTopic(QUICK);
      await cluster.produce(0, VALUES);
      await cluster.pass(3_000);
    },
    async restart(ids: number[], own: string[]) {
      for (const id of ids) {
        cluster.crash(id);
        cluster.machine(id).settings = [...usual, ...own];
        await cluster.start(id);
        await cluster.pass(WHILE_MS);
      }
    },
    async alter(set: Record<string, string>) {
      const change = { name: "orders", set, reset: [] };
      await cluster.settled(cluster.services.topicConfig.change(change, CALL));
      await cluster.pass(WHILE_MS);
    },
    async migrate(own: string[]) {
      for (const id of IDS) cluster.crash(id);
      for (const machine of cluster.machines) {
        Object.assign(machine, {
          featureLevels: BUILD_FEATURE_LEVELS,
          settings: [...usual, ...own],
        });
      }
      await cluster.start(...IDS);
      await cluster.pass(WHILE_MS);
      expect(cluster.image.featureLevel).toBe(BASE_LEVEL);
    },
    hasBase: () => [...store.objects.keys()].some((name) => name.includes("/whole/")),
    isArchived: () => isArchived(topicByName(cluster.image, "orders").config),
    isUploaded: () => [...store.objects.values()].some((bytes) => hasText(bytes, "order-29")),
    needsDefault: () =>
      cluster.serving.map(
        ({ services }) => services.archive.describe(undefined, CALL).store.needsDefault,
      ),
  };
  return rig;
}

it("an older topic is backed up once every broker has the store", async () => {
  const rig = await found([]);
  await rig.fill();
  await rig.restart([1, 2], [STORE]);
  expect(rig.isArchived()).toBe(false);
  await rig.restart([3], [STORE]);
  expect(rig.isUploaded()).toBe(true);
  expect(rig.needsDefault()).toEqual([false, false, false]);
});

it("turning a default backup off loses no record, also on a replaced disk", async () => {
  const rig = await found([STORE]);
  const { cluster } = rig;
  await rig.fill();
  expect(rig.isUploaded()).toBe(true);
  cluster.crash(3);
  cluster.wipe(3);
  await cluster.replace(3);
  await cluster.start(3);
  await cluster.pass(3 * WHILE_MS);
  await rig.alter({ "remote.storage.enable": "false" });
  expect(rig.isUploaded()).toBe(false);
  for (const id of IDS) {
    cluster.crash(id);
    expect(await cluster.read(0)).toEqual(VALUES);
    await cluster.start(id);
    await cluster.pass(WHILE_MS);
  }
});

it.each([{ "index.keys": "true" }, { "cleanup.policy": "compact" }])(
  "a topic with a default backup gets %j, and keeps its backup",
  async (set) => {
    const rig = await found([STORE]);
    await rig.fill();
    await rig.alter(set);
    expect(rig.isUploaded()).toBe(true);
    expect(rig.cluster.leaderNow(0).describe().archive).toMatchObject({ isWhole: true });
  },
);

it("retention reaches the base of a topic that was compacted before it became tiered", async () => {
  const rig = await found([STORE, "remote.backup.retention.ms=0"]);
  const { cluster } = rig;
  await rig.fill();
  await rig.alter({ "cleanup.policy": "compact" });
  for (const machine of cluster.machines) machine.aheadMs += 8 * 86_400_000;
  await cluster.pass(WHILE_MS);
  expect(rig.hasBase()).toBe(true);
  await rig.alter({ "cleanup.policy": "delete" });
  await rig.alter({ "local.retention.bytes": "0" });
  await cluster.produce(0, ["later"]);
  await cluster.pass(WHILE_MS);
  expect(await cluster.read(0)).toEqual([...VALUES, "later"]);
  await rig.alter({ "retention.ms": "1000" });
  await cluster.pass(3 * WHILE_MS);
  expect(await cluster.read(0)).not.toContain(VALUES[0]);
  expect([rig.hasBase(), rig.isUploaded()]).toEqual([false, false]);
});

it("a migration uploads no topic to an older store, until the default is set", async () => {
  const rig = await found([STORE, "remote.storage.default=false"], { min: 1, max: 10 });
  await rig.fill();
  await rig.migrate([STORE]);
  expect([rig.isArchived(), ...rig.needsDefault()]).toEqual([false, true, true, true]);
  await rig.restart(IDS, [STORE, "remote.storage.default=true"]);
  expect([rig.isArchived(), ...rig.needsDefault()]).toEqual([true, false, false, false]);
  expect(rig.isUploaded()).toBe(true);
  expect(rig.cluster.image.archive.isDefault).toBe(true);
});
