import { testSeed } from "@stratalog/base/testing";
import { restoreCluster } from "@stratalog/broker";
import { topicByName } from "@stratalog/metadata";
import { MemoryObjectStore, StoreFailure } from "@stratalog/object-store";
import { describe, expect, it, onTestFailed } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { OperatedCluster } from "./operated-cluster.ts";
import { directoryOf } from "./stopped-directories.ts";

const ARCHIVED = { "remote.storage.enable": "true", "remote.upload.interval.ms": "1000" };
const TRIMMED = { "local.retention.ms": "0" };
const SETTINGS = ["remote.storage.url=file:///archive", "auto.replica.rebalance.enable=false"];
const BROKERS = [1, 2, 3];

/** Three brokers, whose partition `orders/0` has archived the records a, b and c. */
async function found(config = {}) {
  const seed = testSeed();
  const store = new MemoryObjectStore();
  const cluster = new OperatedCluster({ seed, founders: 3, joiners: 0, settings: SETTINGS });
  onTestFailed(() => console.log([`seed ${seed}`, ...cluster.lines.slice(-40)].join("\n")));
  for (const machine of cluster.machines) machine.store = store;
  await cluster.start(...BROKERS);
  await cluster.pass(2_000);
  await cluster.createTopic({ ...ARCHIVED, ...config });
  const rig = {
    cluster,
    store,
    [Symbol.dispose]: () => cluster[Symbol.dispose](),
    async write(...values: string[]) {
      for (const value of values) {
        await cluster.produce(0, [value]);
        await cluster.pass(4_000);
      }
    },
    /** Restarts brokers with another store. */
    async configure(other: MemoryObjectStore, brokers = BROKERS) {
      for (const id of brokers) {
        cluster.crash(id);
        cluster.machine(id).store = other;
        await cluster.start(id);
        await cluster.pass(2_000);
      }
    },
    replace: (isDryRun = false) =>
      cluster.settled(cluster.services.archive.replace({ isDryRun }, CALL)),
    status: () => cluster.leaderNow(0)?.describe().archive,
    /** Loses all disks, and returns the records that a store gives back. */
    async restored(from: MemoryObjectStore) {
      for (const id of BROKERS) cluster.wipe(id);
      await restoreCluster({ store: from, directory: directoryOf(cluster, 1), isDryRun: false });
      cluster.machine(1).store = from;
      await cluster.start(1);
      return await cluster.read(0);
    },
  };
  await rig.write("a", "b", "c");
  await cluster.pass(10_000);
  return rig;
}

describe("a lost store", () => {
  it("costs the planned offsets, and its successor restores the rest and the groups", async () => {
    using rig = await found(TRIMMED);
    const { cluster, store } = rig;
    const offsets = [{ topic: "orders", partition: 0, offset: 3, metadata: "" }];
    await cluster.atCoordinator((all) => all.commitOffsets({ groupId: "billing", offsets }, CALL));
    await cluster.pass(3_000);
    store.objects.clear();
    await rig.write("d");
    const names = store.names();
    const plan = await rig.replace(true);
    const { firstKeptOffset } = plan.partitions[0]!;
    expect(firstKeptOffset).toBeOneOf([2, 3]);
    expect(store.names()).toEqual(names);
    expect(await rig.replace()).toEqual(plan);
    await rig.write("e", "f");
    expect(await rig.replace()).toMatchObject({ isNeeded: false });
    await cluster.pass(5_000);
    const kept = Array.from("abcdef").slice(firstKeptOffset);
    expect(await cluster.read(0)).toEqual(kept);
    expect(rig.status()).toMatchObject({ endOffset: 6, trouble: undefined });
    expect(await rig.restored(store)).toEqual(kept);
    const committed = await cluster.atCoordinator((all) =>
      all.fetchOffsets("billing", "all", CALL),
    );
    expect(committed).toMatchObject([{ offset: 3 }]);
  });

  it("lists what a deleted topic loses, beside a new topic of its name", async () => {
    using rig = await found(TRIMMED);
    const { cluster, store } = rig;
    await cluster.settled(cluster.services.topics.delete({ name: "orders" }, CALL));
    await cluster.createTopic(ARCHIVED);
    await cluster.pass(3_000);
    store.objects.clear();
    const plan = await rig.replace();
    const losing = plan.partitions.filter((one) => one.startOffset < one.firstKeptOffset);
    expect(losing).toMatchObject([{ topic: "orders(deleted)", partition: 0, endOffset: 3 }]);
    expect(plan.partitions[0]).toMatchObject({ topic: "orders", endOffset: 0 });
  });

  it.each([
    [{}, 0],
    [{ ...TRIMMED, "index.keys": "true" }, 1_100],
    [{ ...TRIMMED, "message.id.window.ms": "3600000" }, 2_500],
  ])("costs nothing with %j, twice, with a power cut after %d ms", async (config, cutMs) => {
    using rig = await found(config);
    for (const value of ["d", "e"]) {
      rig.store.objects.clear();
      expect((await rig.replace()).partitions[0]).toMatchObject({ firstKeptOffset: 0 });
      await rig.cluster.pass(cutMs);
      await rig.cluster.crashAndRestart();
      await rig.write(value);
      await rig.cluster.pass(10_000);
    }
    expect(await rig.restored(rig.store)).toEqual(Array.from("abcde"));
  });

  it("is refilled by the only replica that has the records, even if that is down at first", async () => {
    using rig = await found({ "local.retention.ms": "3600000" });
    const { cluster, store } = rig;
    const keeper = cluster.brokersOf("orders/0").at(-1)!;
    for (const id of BROKERS) if (id !== keeper) cluster.machine(id).aheadMs = 7_200_000;
    await cluster.reach(() => ((rig.status()?.localStartOffset ?? 0) > 0 ? [] : ["untrimmed"]));
    await cluster.pass(3_000);
    store.objects.clear();
    expect((await rig.replace()).partitions[0]).toMatchObject({ firstKeptOffset: 0 });
    cluster.crash(keeper);
    await rig.write("d", "e");
    expect(rig.status()?.trouble).toContain("the leader lacks the oldest records");
    await cluster.start(keeper);
    await cluster.pass(20_000);
    expect(await cluster.read(0)).toEqual(Array.from("abcde"));
    expect(await rig.restored(store)).toEqual(Array.from("abcde"));
  });

  it("is left untouched if it returns, and still restores", async () => {
    using rig = await found(TRIMMED);
    await rig.configure(new MemoryObjectStore());
    const names = rig.store.names();
    await rig.replace();
    await rig.write("d");
    await rig.configure(rig.store);
    await rig.write("e");
    await expect(rig.replace()).rejects.toThrow("was replaced before");
    expect(rig.store.names()).toEqual(names);
    expect(await rig.restored(rig.store)).toEqual(Array.from("abc"));
  });
});

describe("a replacement", () => {
  it("is refused until all brokers share one store that lacks the records", async () => {
    using rig = await found(TRIMMED);
    const { cluster, store } = rig;
    expect(await rig.replace()).toMatchObject({ isNeeded: false });

    const get = store.get.bind(store);
    store.get = () => Promise.reject(new StoreFailure("unreachable", "no answer"));
    await expect(rig.replace()).rejects.toThrow(/reach the new store.*no answer/);
    store.get = get;

    const id = `${cluster.image.clusterId}/id`;
    const content = store.objects.get(id)!;
    store.objects.delete(id);
    await expect(rig.replace()).rejects.toThrow("still has records of orders/0");
    store.objects.set(id, content);

    await rig.configure(new MemoryObjectStore(), [1]);
    await expect(rig.replace()).rejects.toThrow("broker 2, 3 can use it");
    await rig.configure(new MemoryObjectStore(), [2, 3]);
    await expect(rig.replace()).rejects.toThrow("does not see what broker");
    cluster.crash(3);
    await expect(rig.replace()).rejects.toThrow("broker 3 does not");

    await rig.configure(store, [3, 2, 1]);
    expect(await cluster.read(0)).toEqual(Array.from("abc"));
  });

  it("happens once when two operators ask at the same time", async () => {
    using rig = await found();
    const { cluster, store } = rig;
    store.objects.clear();
    const replace = (id: number) =>
      cluster.machine(id).services!.archive.replace({ isDryRun: false }, CALL);
    await cluster.settled(Promise.all([replace(1), replace(2)]));
    await rig.write("d", "e");
    expect(topicByName(cluster.image, "orders")?.archiveGeneration).toBe(1);
    expect(await rig.restored(store)).toEqual(Array.from("abcde"));
  });
});
