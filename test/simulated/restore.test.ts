import { encodeUtf8 } from "@stratalog/base";
import { testSeed } from "@stratalog/base/testing";
import { directoryContent, recoverCluster, restoreCluster } from "@stratalog/broker";
import { KnownMessageIds } from "@stratalog/key-index";
import { MemoryObjectStore } from "@stratalog/object-store";
import { BatchBuilder, MESSAGE_ID_HEADER } from "@stratalog/record-batch";
import { ANONYMOUS } from "@stratalog/services";
import { describe, expect, it, onTestFailed } from "vitest";
import { CALL } from "../kit/simulation/changing-cluster.ts";
import { OperatedCluster } from "./operated-cluster.ts";
import { directoryOf, skipWaitsOf } from "./stopped-directories.ts";

const ARCHIVED = {
  "remote.storage.enable": "true",
  "remote.upload.interval.ms": "1000",
  "local.retention.ms": "0",
};
const MINUTE_MS = 60_000;

/** A cluster with the archived topic `orders`. */
async function found(founders: number, joiners = 0, config = {}, settings: string[] = []) {
  const seed = testSeed();
  const store = new MemoryObjectStore();
  const all = ["remote.storage.url=file:///archive", ...settings];
  const cluster = new OperatedCluster({ seed, founders, joiners, settings: all });
  onTestFailed(() => console.log([`seed ${seed}`, ...cluster.lines.slice(-40)].join("\n")));
  for (const machine of cluster.machines) machine.store = store;
  await cluster.start(...cluster.machines.slice(0, founders).map(({ id }) => id));
  await cluster.pass(2_000);
  await cluster.createTopic({ ...ARCHIVED, ...config });
  const ids = cluster.machines.map(({ id }) => id);
  return {
    cluster,
    store,
    [Symbol.dispose]: () => cluster[Symbol.dispose](),
    /** Each call makes at least one object. */
    async archive(...values: string[]) {
      await cluster.produce(0, values);
      await cluster.pass(4_000);
    },
    wipeAll: () => ids.forEach((id) => cluster.wipe(id)),
    restore({ directory = directoryOf(cluster, 1), ...options } = {}) {
      const onProgress = skipWaitsOf(directory);
      return restoreCluster({ store, directory, onProgress, isDryRun: false, ...options });
    },
    recover(survivors: readonly number[], options = {}) {
      const directories = survivors.map((id) => directoryOf(cluster, id));
      const archive = { store, onProgress: skipWaitsOf(directories[0]!) };
      return recoverCluster({ directories, surveys: [], isDryRun: false, archive, ...options });
    },
    objectsOf: (part: string) => store.names().filter((name) => name.includes(part)),
  };
}

function commit(cluster: OperatedCluster, offset: number): Promise<unknown> {
  const offsets = [{ topic: "orders", partition: 0, offset, metadata: "" }];
  return cluster.atCoordinator((groups) =>
    groups.commitOffsets({ groupId: "billing", offsets }, CALL),
  );
}

async function committed(cluster: OperatedCluster): Promise<number | undefined> {
  const [first] = await cluster.atCoordinator((all) => all.fetchOffsets("billing", "all", CALL));
  return first?.offset;
}

/** A record whose key is the first letter of its value. */
function keyed(value: string, headers = []) {
  const builder = new BatchBuilder();
  builder.append({
    key: encodeUtf8(value[0]!),
    value: encodeUtf8(value),
    headers,
    timestampMs: 1_000,
  });
  return { batch: builder.build(), acks: "all", timeoutMs: 5_000 } as const;
}

/** Sends a record with a message id to a broker that leads `orders/0`. */
function isDuplicate(
  cluster: OperatedCluster,
  broker: number,
  id: string,
  key = id,
): Promise<boolean> {
  return cluster.retried(0, async () => {
    const { finder } = cluster.machine(broker).services;
    const { keys } = finder.findParts({ topic: "orders", partition: 0 }, "produce", ANONYMOUS);
    const request = keyed(key, [{ key: MESSAGE_ID_HEADER, value: encodeUtf8(id) }]);
    return await keys.produce({ ...request, checksIds: true }).then(
      () => false,
      (error) => error instanceof KnownMessageIds || Promise.reject(error),
    );
  });
}

function deleteOrders(cluster: OperatedCluster): Promise<unknown> {
  return cluster.settled(cluster.services.topics.delete({ name: "orders", isFinal: true }, CALL));
}

describe("a restore", () => {
  it("needs a decision on a missing object and its groups, and grows by repair", async () => {
    using rig = await found(3);
    const { cluster, store } = rig;
    for (const value of ["a", "b", "c"]) await rig.archive(value);
    await commit(cluster, 3);
    await cluster.pass(3_000);
    rig.wipeAll();
    store.objects.delete(rig.objectsOf("/0/0")[1]!);
    await expect(rig.restore()).rejects.toThrow(/orders\/0 are missing.*--allow-gaps/);
    const allowsGaps = true;
    await expect(rig.restore({ allowsGaps })).rejects.toThrow(/lost output in orders .* group/);
    expect(await directoryContent(directoryOf(cluster, 1))).toMatchObject({ type: "empty" });
    await rig.restore({ allowsGaps, resume: ["*"] });
    const founder = cluster.machine(1);
    founder.settings = [...founder.settings, "seeds="];
    for (const id of [2, 3]) cluster.setSeeds(id, [1]);
    await cluster.start(1);
    expect(await committed(cluster)).toBe(3);
    await cluster.start(2, 3);
    await cluster.healed();
    expect(cluster.brokersOf("orders/0")).toHaveLength(3);
    cluster.crash(1);
    await rig.archive("d");
    expect(await cluster.read(0)).toEqual(["a", "c", "d"]);
  });

  it("is completed by repeating it, and no broker starts in between", async () => {
    using rig = await found(1, 0, { "message.id.window.ms": "3600000" });
    const { cluster } = rig;
    for (const value of ["a", "b"]) await rig.archive(value);
    await commit(cluster, 1);
    await cluster.pass(3_000);
    rig.wipeAll();
    let refusals = 0;
    for (let cutAt = 8, isDone = false; !isDone; cutAt += 5) {
      let count = 0;
      isDone = await new Promise<boolean>((resolve, reject) => {
        const cut = () =>
          ++count < cutAt ? Promise.resolve() : new Promise<void>(() => resolve(false));
        rig.restore({ directory: directoryOf(cluster, 1, cut) }).then(() => resolve(true), reject);
      });
      cluster.crash(1);
      if (isDone || cutAt !== 8) continue;
      expect(await cluster.tryStart(1)).toContain("repeat `strata cluster restore`");
      await expect(rig.restore({ takesOver: true })).rejects.toThrow("with other options");
      cluster.crash(1);
      expect(await directoryContent(directoryOf(cluster, 1))).toEqual({
        type: "interrupted-restore",
      });
      refusals++;
    }
    expect(refusals).toBe(1);
    await cluster.start(1);
    expect(await cluster.read(0)).toEqual(["a", "b"]);
    expect(await committed(cluster)).toBe(1);
    cluster.crash(1);
    await expect(rig.restore()).rejects.toThrow("name an empty directory");
  });

  it.each([
    ["a tiered topic", {}],
    ["a topic that stays on disk", { "cleanup.policy": "compact" }],
  ])("keeps the last ids of %s days later, also on a broker that joins", async (_, config) => {
    const window = { "message.id.window.ms": String(60 * MINUTE_MS), "segment.ms": "60000" };
    using rig = await found(1, 1, { ...config, ...window });
    const { cluster } = rig;
    const skip = async (minutes: number) => {
      for (const machine of cluster.machines) machine.aheadMs += minutes * MINUTE_MS;
      await cluster.pass(4_000);
    };
    for (const [id, minutes] of Object.entries({ old: 5, past: 120, a: 5, b: 5, c: 0 })) {
      await isDuplicate(cluster, 1, id);
      await cluster.pass(4_000);
      await skip(minutes);
    }
    rig.wipeAll();
    await skip(3 * 24 * 60);
    const directory = directoryOf(cluster, 1);
    const { node, aheadMs } = cluster.machine(1);
    directory.environment.clock.wallMs = () => node.clock.wallMs() + aheadMs;
    await rig.restore({ directory });
    await cluster.start(1, 2);
    expect(await isDuplicate(cluster, 1, "a")).toBe(true);
    const move = { topic: "orders", partition: 0, brokers: [2], isDryRun: false };
    await cluster.settled(cluster.services.repairs.move(move, CALL));
    await cluster.reach(() => (cluster.brokersOf("orders/0").join() === "2" ? [] : ["moving"]));
    expect(await isDuplicate(cluster, 2, "a")).toBe(true);
    expect(await isDuplicate(cluster, 2, "a", "z")).toBe(false);
    expect(await isDuplicate(cluster, 2, "old")).toBe(false);
    // The new replica notes the time of its records once a second, and must do so before the jump.
    await cluster.pass(2_000);
    await skip(70);
    expect(await isDuplicate(cluster, 2, "a")).toBe(false);
  });

  it("downloads a compacted topic from its base, and says when that is incomplete", async () => {
    const compacted = { "cleanup.policy": "compact", "max.compaction.lag.ms": "1000" };
    using rig = await found(1, 1, compacted, ["log.cleaner.backoff.ms=500"]);
    const { cluster, store } = rig;
    const put = async (...values: string[]) => {
      for (const value of values)
        await cluster.retried(0, (leader) => leader.produce(keyed(value)));
      await cluster.pass(8_000);
    };
    await put("a1", "b1", "a2");
    await put("c1");
    cluster.machine(1).aheadMs = 8 * 24 * 60 * MINUTE_MS;
    await cluster.pass(8_000);
    await put("d1");
    expect(rig.objectsOf("/whole/")).toHaveLength(1);
    rig.wipeAll();
    const objects = new Map(store.objects);
    await rig.restore();
    await cluster.start(1, 2);
    const move = { topic: "orders", partition: 0, brokers: [2], isDryRun: false };
    await cluster.settled(cluster.services.repairs.move(move, CALL));
    await cluster.reach(() => (cluster.brokersOf("orders/0").join() === "2" ? [] : ["moving"]));
    await put("e1");
    expect(await cluster.read(0)).toEqual(["b1", "a2", "c1", "d1", "e1"]);

    rig.wipeAll();
    store.objects.clear();
    for (const [name, bytes] of objects)
      if (!name.includes("/whole/")) store.objects.set(name, bytes);
    const base = [...objects.keys()].find((name) => name.includes("/whole/"))!;
    const shorter = base.replace(/\/0+4-(?=[^/]+$)/, "/00000000000002-");
    store.objects.set(shorter, new Uint8Array(1));
    const { partitions } = await rig.restore({ isDryRun: true });
    expect(partitions[0]).toMatchObject({ endOffset: 2, isInconsistent: true });
    store.objects.delete(shorter);
    await expect(rig.restore()).rejects.toThrow("--allow-gaps");
    await rig.restore({ allowsGaps: true });
    await cluster.start(1);
    await put("f1");
    expect(await cluster.read(0)).toEqual(["d1", "f1"]);
  });

  it.each([
    ["from earlier metadata", 0, 0],
    ["after the clock was set forward by a month", 30 * 24 * 60 * MINUTE_MS, 6 * MINUTE_MS],
  ])("brings a deleted topic back %s", async (_when, jumpMs, waitMs) => {
    using rig = await found(1);
    const { cluster } = rig;
    await rig.archive("a");
    await commit(cluster, 1);
    await cluster.pass(3_000);
    const metadataAtMs = cluster.machine(1).node.clock.wallMs();
    await deleteOrders(cluster);
    await cluster.pass(3_000);
    cluster.machine(1).node.skew.wallMs = jumpMs;
    await cluster.pass(waitMs);
    rig.wipeAll();
    expect((await rig.restore({ isDryRun: true })).partitions).toEqual([]);
    await rig.restore({ metadataAtMs });
    await cluster.start(1);
    expect(await cluster.read(0)).toEqual(["a"]);
    expect(await committed(cluster)).toBe(1);
  });
});

it("a backup that fails is reported until it succeeds", async () => {
  using rig = await found(1);
  const { cluster, store } = rig;
  const troubles = async () => {
    await cluster.pass(5_000);
    return JSON.stringify(cluster.services.archive.describe(undefined, CALL).store);
  };
  const put = store.put.bind(store);
  store.put = (name, parts) =>
    name.includes("/backup/") ? Promise.reject(new Error("refused")) : put(name, parts);
  await cluster.createTopic({}, "another");
  expect(await troubles()).toContain("the backup of the metadata fails: refused");
  store.put = put;
  await cluster.pass(10_000);
  expect(await troubles()).not.toContain("refused");
});

describe("the objects of a deleted topic", () => {
  it("go after the delay, late ones too, and those of an earlier id after a take-over", async () => {
    using rig = await found(1, 0, {}, ["remote.delete.delay.ms=10000"]);
    const { cluster, store } = rig;
    await rig.archive("a");
    const topicId = cluster.image.topicIds.get("orders")!;
    const original = rig.objectsOf(topicId);
    rig.wipeAll();
    const { clusterId } = await rig.restore();
    await cluster.start(1);
    await rig.archive("b");
    const unknown = `${clusterId}/unknown/0/object`;
    store.objects.set(unknown, new Uint8Array(1));
    await deleteOrders(cluster);
    await cluster.pass(8_000);
    expect(rig.objectsOf(topicId).length).toBeGreaterThan(original.length);
    await cluster.pass(5_000);
    expect(rig.objectsOf(topicId)).toEqual(original);
    store.objects.set(`${clusterId}/${topicId}/0/late`, new Uint8Array(1));
    cluster.machine(1).aheadMs = 20 * MINUTE_MS;
    await cluster.pass(3_000);
    expect(rig.objectsOf(topicId)).toEqual(original);
    expect(cluster.image.deletedArchives.size).toBe(1);
    await cluster.settled(cluster.services.repairs.takeOverArchive({ isDryRun: false }, CALL));
    await cluster.pass(3_000);
    expect(rig.objectsOf(topicId)).toEqual([]);
    expect(cluster.image.deletedArchives.size).toBe(0);
    expect(store.names()).toContain(unknown);
  });
});

describe("with a backup retention", () => {
  const DAY_MS = 86_400_000;
  const KEPT = [`remote.backup.retention.ms=${30 * DAY_MS}`];
  const nowOf = (cluster: OperatedCluster) => cluster.machine(1).node.clock.wallMs();
  const deleteBefore = (cluster: OperatedCluster, before: number) =>
    cluster.retried(0, () =>
      cluster.services.finder
        .find({ topic: "orders", partition: 0 }, "fetch", ANONYMOUS)
        .deleteRecords({ before, timeoutMs: 1_000 }),
    );
  const alter = (cluster: OperatedCluster, set: Record<string, string>) =>
    cluster.settled(
      cluster.services.topics.alterConfig(
        { name: "orders", set, reset: [], isDryRun: false },
        CALL,
      ),
    );

  it.each([{}, { "index.keys": "true" }])(
    "a restore undoes the deletions after its time, and passes what was never uploaded: %j",
    async (config) => {
      using rig = await found(1, 0, config, KEPT);
      const { cluster, store } = rig;
      await rig.archive("a", "b");
      await deleteBefore(cluster, 1);
      await rig.archive("c");
      const metadataAtMs = nowOf(cluster);
      await cluster.produce(0, ["never uploaded"]);
      await deleteBefore(cluster, 4);
      await rig.archive("e");
      rig.wipeAll();
      const rangeOf = async (options = {}) =>
        (await rig.restore({ isDryRun: true, ...options })).partitions[0];
      const gaps = [{ fromOffset: 3, endOffset: 4 }];
      const then = { startOffset: 1, deletedEndOffset: 4, endOffset: 5, gaps };
      const mark = rig.objectsOf("/mark-")[0]!;
      const bytes = store.objects.get(mark)!;
      for (const change of [() => store.delete(mark), () => store.put(mark, [bytes])]) {
        await change();
        expect(await rangeOf()).toMatchObject({ startOffset: 4, endOffset: 5 });
        expect(await rangeOf({ metadataAtMs })).toMatchObject(then);
      }
    },
  );

  it.each([{}, { "index.keys": "true" }])(
    "a restored cluster serves the records that came back, and its take-over spares them: %j",
    async (config) => {
      using rig = await found(1, 0, config, ["remote.backup.retention.ms=20000"]);
      const { cluster } = rig;
      await rig.archive("a");
      const metadataAtMs = nowOf(cluster);
      await cluster.produce(0, ["never uploaded"]);
      await deleteBefore(cluster, 2);
      await cluster.pass(3_000);
      rig.wipeAll();
      const { formerClusterId } = await rig.restore({ metadataAtMs, takesOver: true });
      await cluster.start(1);
      await rig.archive("c");
      await cluster.pass(30_000);
      expect(await cluster.read(0)).toEqual(["a", "c"]);
      expect(rig.objectsOf("/0/0")).toHaveLength(2);
      expect(rig.objectsOf("/start-").join()).not.toContain(formerClusterId);
    },
  );

  it("a wrong retention is undone, even after a start with a clock far ahead", async () => {
    using rig = await found(1, 0, {}, KEPT);
    const { cluster } = rig;
    await rig.archive("a");
    await commit(cluster, 1);
    await rig.archive("b");
    const metadataAtMs = nowOf(cluster);
    await cluster.produce(0, ["not uploaded yet"]);
    await alter(cluster, { "retention.ms": "30" });
    await commit(cluster, 3);
    await cluster.pass(15_000);
    cluster.crash(1);
    cluster.machine(1).aheadMs = 40 * DAY_MS;
    await cluster.start(1);
    await cluster.pass(5_000);
    rig.wipeAll();
    cluster.machine(1).aheadMs = 0;
    expect((await rig.restore({ isDryRun: true })).partitions[0]).toMatchObject({ startOffset: 3 });
    await rig.restore({ metadataAtMs });
    await cluster.start(1);
    expect(await cluster.read(0)).toEqual(["a", "b", "not uploaded yet"]);
    expect(await committed(cluster)).toBe(1);
  });

  it("a take-over without a time leaves the earlier cluster restorable", async () => {
    using rig = await found(1, 0, {}, KEPT);
    const { cluster } = rig;
    await rig.archive("a");
    const metadataAtMs = nowOf(cluster);
    await deleteBefore(cluster, 1);
    await rig.archive("b");
    rig.wipeAll();
    const { formerClusterId: clusterId } = await rig.restore({ takesOver: true });
    await cluster.start(1);
    await rig.archive("c");
    cluster.machine(1).aheadMs = 10 * DAY_MS;
    await cluster.pass(65_000);
    rig.wipeAll();
    cluster.machine(1).aheadMs = 0;
    await rig.restore({ clusterId, metadataAtMs });
    await cluster.start(1);
    expect(await cluster.read(0)).toEqual(["a", "b"]);
  });
});

describe("a recovery with an archive", () => {
  it("takes from it what the survivor lacks, and says so when it cannot look", async () => {
    using rig = await found(3);
    const { cluster } = rig;
    await rig.archive("a");
    cluster.crash(3);
    await rig.archive("b");
    for (const id of [1, 2]) cluster.wipe(id);
    const blind = await rig.recover([3], { archive: undefined, isDryRun: true });
    expect(blind.logs[1]).toMatchObject({ endOffset: 1, mayHaveMoreInArchive: true });
    const { logs, formerClusterId: clusterId } = await rig.recover([3]);
    expect(logs[1]).toMatchObject({ name: "orders/0", fromArchive: { endOffset: 2 } });
    await cluster.start(3);
    await rig.archive("c");
    expect(await cluster.read(0)).toEqual(["a", "b", "c"]);
    expect(cluster.image.archive?.earlier).toEqual([{ clusterId, isTakenOver: true }]);
  });

  it("is needed when all disks were put back, whose backups then count as the newest", async () => {
    using rig = await found(1);
    const { cluster } = rig;
    await rig.archive("a");
    const copy = cluster.copyDisk(1);
    await cluster.createTopic(ARCHIVED, "later");
    await rig.archive("b", "c");
    cluster.crash(1);
    cluster.putDisk(1, copy);
    await cluster.start(1);
    await cluster.pass(4_000);
    const directory = directoryOf(cluster, 9);
    const { partitions } = await rig.restore({ directory, isDryRun: true });
    expect(partitions.map(({ topic }) => topic)).toEqual(["orders", "orders"]);
    cluster.crash(1);
    expect(await rig.recover([1])).toMatchObject({ isNeeded: true });
    await cluster.start(1);
    expect(await cluster.read(0)).toEqual(["a", "b", "c"]);
  });

  it("puts the archived history below a log that was set aside", async () => {
    using rig = await found(1, 2, {}, [
      "auto.replica.rebalance.enable=false",
      "repair.keep.files.ms=60000",
    ]);
    const { cluster } = rig;
    const moveTo = async (broker: number) => {
      const move = { topic: "orders", partition: 0, brokers: [broker], isDryRun: false };
      await cluster.settled(cluster.services.repairs.move(move, CALL));
      await cluster.reach(() =>
        cluster.brokersOf("orders/0").join() === `${broker}` ? [] : ["moving"],
      );
      await cluster.pass(2_000);
    };
    await cluster.start(2);
    for (const value of ["a", "b", "c"]) await rig.archive(value);
    await cluster.pass(10_000);
    // The newest segment stays on disk, and the seed decides whether it has the last record.
    const firstOnDisk = (await cluster.leader(0)).describe().archive?.localStartOffset;
    expect(firstOnDisk).toBeOneOf([2, 3]);
    await moveTo(2);
    for (const id of [1, 2]) cluster.crash(id);
    const blind = await rig.recover([1], { archive: undefined, isDryRun: true });
    expect(blind.logs[1]).toMatchObject({ isSetAside: true, leftInArchiveBelow: firstOnDisk });
    expect((await rig.recover([1])).logs[1]).not.toHaveProperty("leftInArchiveBelow");
    await cluster.start(1);
    await rig.archive("d");
    expect(await cluster.read(0)).toEqual(["a", "b", "c", "d"]);
  });
});
